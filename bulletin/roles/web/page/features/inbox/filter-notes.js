// @ts-check
// Says why a search's filters didn't do what its user probably expects. It loads with the first such search.

import { sentenceTable } from '../../basics/sentence-table.js';

const say = sentenceTable({
  filterNoName: '{filter} needs a name after the colon.',
  filterNoPerson: '{filter} matches nobody, so it was searched as text. Check the name.',
  filterNoChannel: '{filter} matches no channel that you can read, so it was searched as text. Check the name.',
  filterAmbiguous: '{filter} matches several names, so it was searched as text. Type more of the name.',
  filterTooMany: 'There are too many filters, so those from {filter} on were searched as text. Use fewer.',
  filterOtherChannel: '{filter} replaces the channel that you chose. Remove it to search there.',
  filterNotExcludable: '{filter} was searched as text. You can exclude only words, people and channels.',
  filterUpgradePending: '{filter} was searched as text, because the board’s upgrade isn’t finished. Tell its administrator.',
  filterNoDate: '{filter} has no date, so it was searched as text. Write it like 2026-03-31.',
  filterNoContent: '{filter} is unknown, so it was searched as text. Use has:link, file, photo, video, audio or pdf.',
  excluded: '{filter} leaves posts out. To find that text, put it in quotation marks.',
});

/** @type {Record<string, Parameters<typeof say>[0]>} The sentence for each problem of a filter. */
const PROBLEMS = {
  sem_nome: 'filterNoName',
  usuario_inexistente: 'filterNoPerson',
  canal_inexistente: 'filterNoChannel',
  ambiguo: 'filterAmbiguous',
  filtros_demais: 'filterTooMany',
  data_invalida: 'filterNoDate',
  conteudo_desconhecido: 'filterNoContent',
  sem_exclusao: 'filterNotExcludable',
  atualizacao_pendente: 'filterUpgradePending',
  outro_canal: 'filterOtherChannel',
};

/**
 * @param {{filtro: string, problema?: string}[]} filters Those that the board found in the query.
 * @param {boolean} isEmpty Whether nothing was found. Only then does a note point out an excluded word, since
 *   the user may have searched for a command such as `java -jar`.
 */
export function filterNotes(filters, isEmpty) {
  const excluded = isEmpty && filters.find(({ filtro, problema }) => !problema && /^-[^:：]+$/.test(filtro));
  return filters.flatMap((each) => {
    const sentence = each === excluded ? 'excluded' : PROBLEMS[each.problema ?? ''];
    return sentence ? say(sentence, { filter: each.filtro }) : [];
  });
}
