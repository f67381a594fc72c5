"""Scripts that replace or watch parts of the browser, for injection into a page."""

UNDECIDED_PERMISSION = "Object.defineProperty(Notification, 'permission', { value: 'default' })"


OBSERVERS = """
    window.told = [];
    window.notes = 0;
    window.Notification = class {
        static permission = 'granted';
        constructor(title, { body }) { told.push(body); }
        close() {}
    };
    const { start } = OscillatorNode.prototype;
    OscillatorNode.prototype.start = function (time) { notes += 1; start.call(this, time); };
    navigator.setAppBadge = async (count) => { window.appBadge = count; };
    let hidden = false;
    Object.defineProperty(document, 'hidden', { get: () => hidden });
    window.setHidden = (value) => { hidden = value; document.dispatchEvent(new Event('visibilitychange')); };
"""
"""Records notifications, sounds and the app's badge, and lets the test hide the tab while it still drives it."""


COUNT_LOADS = "sessionStorage.loads = Number(sessionStorage.loads ?? 0) + 1"

LATE_CLOSE_EVENTS = """
    const held = [];
    addEventListener('close', (event) => {
        if (!event.isTrusted) return;
        event.stopImmediatePropagation();
        held.push(event.target);
    }, true);
    window.sendCloseEvents = () => held.splice(0).forEach((dialog) => dialog.dispatchEvent(new Event('close')));
"""
"""Holds back the dialogs' `close` events, as a slow device does until its next frame."""

HOLD_SHORT_TIMEOUTS = """
    const [held, start] = [[], setTimeout];
    window.setTimeout = (job, delay) => (delay <= 100 ? -held.push(job) : start(job, delay));
    window.releaseTimeouts = () => {
        window.setTimeout = start;
        for (const job of held) job();
    };
"""
"""Holds back delayed redraws, until the test calls ``releaseTimeouts()``."""

HOLD_OPERATION = """{
    const [send, released] = [fetch, new Promise((resolve) => (window.release = resolve))];
    window.fetch = async (url, options) => {
        if (String(url).includes('api/%s')) await released;
        return send(url, options);
    };
}"""
"""Delays an operation. ``release()`` lets the last one pass that was delayed in this way."""
