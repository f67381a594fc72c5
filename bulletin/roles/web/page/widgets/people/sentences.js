// @ts-check
// The people picker's sentences.

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable(
  {
    hint: 'Type or paste names',
    chosen: 'Chosen people',
    count: 'Chosen: {count}',
    suggestions: 'Suggestions',
    remove: 'Remove {name}',
    correct: 'Correct {name}',
    unknown: 'Not found. Check the spelling:',
    partial: 'Incomplete or unconfirmed name. Click it and choose the person:',
    ambiguous: 'This fits several people. Choose one:',
    leftOut: 'Left out until they set a password: {names}',
    noPassword: 'no password',
    here: 'here now',
    nobody: 'Nobody else has this name.',
    searching: 'Searching…',
    typeMore: 'Type more to find other people.',
    noSearch: 'People can’t be searched right now. Type the exact user name, or try again later.',
    noLists: 'Lists can’t be read until the board’s upgrade is finished. Add one person at a time.',
    more: 'and {count} more',
  },
  {
    hint: 'Digite ou cole nomes',
    chosen: 'Pessoas escolhidas',
    count: 'Pessoas escolhidas: {count}',
    suggestions: 'Sugestões',
    remove: 'Remover {name}',
    correct: 'Corrigir {name}',
    unknown: 'Não encontrado. Confira a grafia:',
    partial: 'Nome incompleto ou não confirmado. Clique nele e escolha a pessoa:',
    ambiguous: 'Isto corresponde a várias pessoas. Escolha uma:',
    leftOut: 'De fora até definir uma senha: {names}',
    noPassword: 'sem senha',
    here: 'aqui agora',
    nobody: 'Ninguém mais tem este nome.',
    searching: 'Buscando…',
    typeMore: 'Digite mais para encontrar outras pessoas.',
    noSearch: 'Não é possível buscar pessoas agora. Digite o nome de usuário exato ou tente mais tarde.',
    noLists: 'Listas só podem ser lidas após a atualização do mural. Inclua uma pessoa de cada vez.',
    more: 'e mais {count}',
  },
);
