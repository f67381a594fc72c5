// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable(
  {
    title: 'Voice message',
    asking: 'Waiting for the microphone…',
    recording: 'Recording',
    stop: 'Stop',
    discard: 'Discard the recording',
    atLimit: 'The recording stopped at the limit of {length}.',
    tooLarge: 'This board takes files of up to {size}. Save the recording, or record a shorter one.',
    noFiles: 'This board’s limit for files is too low for voice messages. Ask its operator to raise it.',
    insecure: 'Browsers allow the microphone only over HTTPS. Ask the board’s operator to set it up, ' +
      'or attach an audio file.',
    unsupported: 'This browser cannot record audio. Update it, or attach an audio file.',
    denied: 'The microphone is blocked. Allow it for this site in the settings of your browser and system.',
    missing: 'No microphone was found. Connect one, and try again.',
    failed: 'The microphone could not be started. Close other apps that use it, and try again.',
    empty: 'Nothing was recorded. Check the microphone, and try again.',
  },
  {
    title: 'Mensagem de voz',
    asking: 'Aguardando o microfone…',
    recording: 'Gravando',
    stop: 'Parar',
    discard: 'Descartar a gravação',
    atLimit: 'A gravação parou no limite de {length}.',
    tooLarge: 'Este mural aceita arquivos de até {size}. Salve a gravação ou grave uma mais curta.',
    noFiles: 'O limite de arquivos deste mural é baixo demais para mensagens de voz. ' +
      'Peça ao operador que o aumente.',
    insecure: 'Os navegadores só liberam o microfone com HTTPS. ' +
      'Peça ao operador do mural que o configure, ou anexe um arquivo de áudio.',
    unsupported: 'Este navegador não grava áudio. Atualize-o ou anexe um arquivo de áudio.',
    denied: 'O microfone está bloqueado. Libere-o para este site nas configurações ' +
      'do navegador e do sistema.',
    missing: 'Nenhum microfone foi encontrado. Conecte um e tente de novo.',
    failed: 'Não foi possível iniciar o microfone. Feche outros aplicativos que o usam e tente de novo.',
    empty: 'Nada foi gravado. Verifique o microfone e tente de novo.',
  },
);
