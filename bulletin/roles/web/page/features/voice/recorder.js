// @ts-check
// Records from the microphone into a file, and releases the microphone however the recording ends.

import { recordingName } from '../../model/recordings.js';
import { say } from './sentences.js';

const SECONDS_MAX = 300;
const BITS_PER_SECOND = 32_000;
const BYTES_PER_SECOND_MAX = 5000; // with the container, and a margin for a variable bit rate

// In order of preference. Firefox's WebM and Chromium's MP4 lack a duration, and players can't seek in them.
const FORMATS = [['audio/ogg', 'ogg'], ['audio/webm', 'webm'], ['audio/mp4', 'm4a']];

/** @type {Record<string, Parameters<typeof say>[0]>} */
const CAUSES = {
  NotAllowedError: 'denied',
  SecurityError: 'denied',
  NotFoundError: 'missing',
  OverconstrainedError: 'missing', // WebKit's name for it
  NotSupportedError: 'unsupported',
};

export class RecordingFailed extends Error {
  /** @param {Parameters<typeof say>[0]} code */
  constructor(code) {
    super(say(code));
    this.code = code;
  }
}

/** Returns the seconds that a recording may last, given the board's limit for a file. */
export const durationLimit = (bytesMax = Infinity) =>
  Math.min(SECONDS_MAX, Math.floor(bytesMax / BYTES_PER_SECOND_MAX));

/**
 * Holds a screen wake lock where there is one, since a phone that locks may stop the microphone.
 * @returns {() => void} Releases it, even if it is granted later.
 */
function keepScreenOn() {
  /** @type {Promise<WakeLockSentinel | void>[]} */
  const requests = [];
  const request = () => {
    if (document.hidden || !navigator.wakeLock) return;
    requests.push(navigator.wakeLock.request('screen').catch(console.warn)); // a battery saver may refuse
  };
  request();
  document.addEventListener('visibilitychange', request); // a hidden page loses its lock
  return () => {
    document.removeEventListener('visibilitychange', request);
    for (const each of requests) each.then((lock) => lock?.release());
  };
}

/**
 * Records until the signal aborts, the time is up, or the microphone is disconnected.
 * @param {{signal: AbortSignal, secondsMax: number, started: () => void}} options
 * @returns {Promise<File | null>} Null if it was stopped before it began.
 * @throws {RecordingFailed}
 */
export async function record({ signal, secondsMax, started }) {
  if (!globalThis.isSecureContext) throw new RecordingFailed('insecure');
  if (!secondsMax) throw new RecordingFailed('noFiles');
  const [type, extension] = FORMATS.find(([each]) => globalThis.MediaRecorder?.isTypeSupported(each)) ?? [];
  if (!type || !extension || !navigator.mediaDevices) throw new RecordingFailed('unsupported');
  /** @type {MediaStream | undefined} */
  let stream;
  const release = () => stream?.getTracks().forEach((track) => track.stop());
  const releaseScreen = keepScreenOn();
  let timer;
  try {
    stream = await navigator.mediaDevices.getUserMedia({ audio: { channelCount: 1 } });
    if (signal.aborted) return null;
    const recorder = new MediaRecorder(stream, { mimeType: type, audioBitsPerSecond: BITS_PER_SECOND });
    /** @type {Blob[]} */
    const chunks = [];
    recorder.ondataavailable = ({ data }) => chunks.push(data);
    const stop = () => {
      if (recorder.state !== 'inactive') recorder.stop();
      release();
    };
    recorder.start(); // with a time slice, Chromium would write neither a duration nor an index
    const startedAt = performance.now();
    signal.addEventListener('abort', stop);
    timer = setTimeout(stop, secondsMax * 1000);
    started();
    await new Promise((resolve) => (recorder.onstop = resolve)); // it also follows an error
    const seconds = Math.min(secondsMax, Math.round((performance.now() - startedAt) / 1000) || 1);
    const file = new File(chunks, recordingName(say('title'), seconds, extension), { type });
    if (!file.size) throw new RecordingFailed('empty');
    return file;
  } catch (error) {
    const cause = CAUSES[/** @type {Error} */ (error).name];
    throw cause || error instanceof DOMException ? new RecordingFailed(cause ?? 'failed') : error;
  } finally {
    clearTimeout(timer);
    release();
    releaseScreen();
  }
}
