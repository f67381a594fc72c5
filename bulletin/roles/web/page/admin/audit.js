// @ts-check
// Turns an entry of the audit log into a sentence.

import { sentenceTable } from '../i18n/table.js';
import { isPermanent } from '../mutes/durations.js';
import { time } from './times.js';

/**
 * @typedef {object} Entry
 * @property {number} timestamp
 * @property {string} user Empty for a command on a server's machine.
 * @property {string} ajuste The setting that was changed, or the action.
 * @property {string} canal
 * @property {string} qual
 * @property {string | number | boolean | null} valor
 */

/**
 * A key is an entry's setting, followed by its value if that matters, or by "off" if the value was removed.
 * tests/support/audit_cases.json keeps this table and that of `bulletin log` in step.
 */
const ENGLISH = {
  operator: 'The operator',
  unknown: '{by} changed the setting {setting}',
  configurar: '{by} set up the board',
  nome: '{by} named the board “{value}”',
  'nome off': '{by} removed the board’s name',
  'politica = aberto': '{by} opened the board to anybody, under any name',
  'politica off': '{by} reset who may join: anybody, under any name',
  'politica = contas': '{by} let anybody with a password join',
  'politica = convite': '{by} restricted the board to invited people',
  'criar_canais = todos': '{by} let members create any channel',
  'criar_canais = sem_anuncios': '{by} let members create any channel but public announcement channels',
  'criar_canais = nenhum': '{by} let members create only private channels',
  'criar_canais off': '{by} reset which channels members may create: any',
  convite: '{by} changed the invitation code',
  'convite off': '{by} removed the invitation code',
  'link = setup': '{by} created a setup link',
  'link = invite': '{by} created an invitation',
  'link = reset': '{by} created a reset link for {whom}',
  'link off': '{by} revoked a link',
  redefinir: 'The password of {whom} was reset with a link from {by}',
  senha: '{by} reset the password of {whom}',
  'senha off': '{by} removed the password of {whom}',
  administrador: '{by} made {whom} an administrator',
  'administrador off': '{by} revoked the administrator rights of {whom}',
  banido: '{by} removed {whom} from the board',
  'banido off': '{by} undid the removal of {whom}',
  apelido: '{by} changed the display name of {whom} to “{value}”',
  'apelido off': '{by} removed the display name of {whom}',
  silenciado: '{by} muted {whom} {where} until {until}',
  'silenciado permanent': '{by} muted {whom} {where} permanently',
  'silenciado off': '{by} unmuted {whom} {where}',
  inChannel: 'in {channel}',
  onBoard: 'on the whole board',
  'papel = dono': '{by} made {whom} an owner of {channel}',
  'papel = moderador': '{by} made {whom} a moderator of {channel}',
  'papel = membro': '{by} made {whom} a member of {channel}',
  'papel off': '{by} removed {whom} from {channel}',
  titulo: '{by} changed the title of {channel}',
  'titulo off': '{by} removed the title of {channel}',
  topico: '{by} changed the topic of {channel}',
  'topico off': '{by} removed the topic of {channel}',
  privado: '{by} made {channel} private',
  'privado off': '{by} made {channel} public',
  importado: '{by} imported {channel}',
  anuncios: '{by} made {channel} an announcement channel',
  'anuncios off': '{by} opened {channel} for discussion',
  fios: '{by} made {channel} a threaded channel',
  'fios off': '{by} turned off threads in {channel}',
  mencao_todos: '{by} let everybody use @all in {channel}',
  'mencao_todos off': '{by} let only moderators use @all in {channel}',
  arquivado: '{by} archived {channel}',
  'arquivado off': '{by} unarchived {channel}',
  removido: '{by} deleted {channel}',
  guardar_dias: '{by} limited for how many days {channel} keeps posts: {value}',
  'guardar_dias off': '{by} let {channel} keep posts of any age',
  guardar_posts: '{by} limited how many posts {channel} keeps: {value}',
  'guardar_posts off': '{by} let {channel} keep any number of posts',
  fixado: '{by} pinned post {which} in {channel}',
  'fixado off': '{by} unpinned post {which} in {channel}',
  editar: '{by} edited post {value} by {whom} in {channel}',
  apagar: '{by} deleted post {value} by {whom} in {channel}',
  apagar_recentes: '{by} deleted the posts by {whom} of the last 24 hours: {value}',
  gancho: '{by} created the webhook {which} in {channel}',
  'gancho off': '{by} revoked the webhook {which} {where}',
  pagina: '{by} changed the board’s address to {value}',
  'pagina off': '{by} removed the board’s address',
  arquivo_max: '{by} changed the maximum size of an attachment',
  'arquivo_max off': '{by} reset the maximum size of an attachment',
  cota_canais: '{by} changed each account’s share of channels and webhooks',
  'cota_canais off': '{by} reset each account’s share of channels and webhooks',
  cota_itens: '{by} changed each account’s share of reactions and other items',
  'cota_itens off': '{by} reset each account’s share of reactions and other items',
  cota_usuarios: '{by} changed each invitation’s share of accounts',
  'cota_usuarios off': '{by} reset each invitation’s share of accounts',
  espaco_conta: '{by} changed the attachment quota of each account',
  'espaco_conta off': '{by} reset the attachment quota of each account',
  espaco_aberto: '{by} changed the attachment quota of names without a password',
  'espaco_aberto off': '{by} reset the attachment quota of names without a password',
};

const say = sentenceTable(ENGLISH, {
  operator: 'Quem opera o servidor',
  unknown: '{by} mudou o ajuste {setting}',
  configurar: '{by} configurou o mural',
  nome: '{by} deu ao mural o nome “{value}”',
  'nome off': '{by} removeu o nome do mural',
  'politica = aberto': '{by} abriu o mural a qualquer pessoa, com qualquer nome',
  'politica off': '{by} restaurou o padrão de quem pode entrar: qualquer pessoa, com qualquer nome',
  'politica = contas': '{by} permitiu a entrada de qualquer pessoa com senha',
  'politica = convite': '{by} restringiu o mural a pessoas convidadas',
  'criar_canais = todos': '{by} permitiu que os membros criem qualquer canal',
  'criar_canais = sem_anuncios': '{by} permitiu que os membros criem qualquer canal, menos canais públicos de anúncios',
  'criar_canais = nenhum': '{by} permitiu que os membros criem só canais privados',
  'criar_canais off': '{by} restaurou o padrão de quais canais os membros podem criar: todos',
  convite: '{by} mudou o código de convite',
  'convite off': '{by} removeu o código de convite',
  'link = setup': '{by} criou um link de configuração',
  'link = invite': '{by} criou um convite',
  'link = reset': '{by} criou um link de redefinição para {whom}',
  'link off': '{by} revogou um link',
  redefinir: 'A senha de {whom} foi redefinida com um link de {by}',
  senha: '{by} redefiniu a senha de {whom}',
  'senha off': '{by} removeu a senha de {whom}',
  administrador: '{by} tornou {whom} admin',
  'administrador off': '{by} retirou os direitos de admin de {whom}',
  banido: '{by} removeu {whom} do mural',
  'banido off': '{by} desfez a remoção de {whom}',
  apelido: '{by} mudou o nome de exibição de {whom} para “{value}”',
  'apelido off': '{by} removeu o nome de exibição de {whom}',
  silenciado: '{by} silenciou {whom} {where} até {until}',
  'silenciado permanent': '{by} silenciou {whom} {where} para sempre',
  'silenciado off': '{by} deixou {whom} voltar a escrever {where}',
  inChannel: 'em {channel}',
  onBoard: 'no mural inteiro',
  'papel = dono': '{by} deu a {whom} o papel de dono de {channel}',
  'papel = moderador': '{by} deu a {whom} o papel de moderador de {channel}',
  'papel = membro': '{by} tornou {whom} membro de {channel}',
  'papel off': '{by} removeu {whom} de {channel}',
  titulo: '{by} mudou o título de {channel}',
  'titulo off': '{by} removeu o título de {channel}',
  topico: '{by} mudou o assunto de {channel}',
  'topico off': '{by} removeu o assunto de {channel}',
  privado: '{by} tornou {channel} privado',
  'privado off': '{by} tornou {channel} público',
  importado: '{by} importou {channel}',
  anuncios: '{by} tornou {channel} um canal de anúncios',
  'anuncios off': '{by} abriu {channel} para discussão',
  fios: '{by} tornou {channel} um canal de tópicos',
  'fios off': '{by} desativou os tópicos em {channel}',
  mencao_todos: '{by} permitiu que todos usem @todos em {channel}',
  'mencao_todos off': '{by} permitiu que só moderadores usem @todos em {channel}',
  arquivado: '{by} arquivou {channel}',
  'arquivado off': '{by} desarquivou {channel}',
  removido: '{by} apagou {channel}',
  guardar_dias: '{by} limitou por quantos dias {channel} guarda as mensagens: {value}',
  'guardar_dias off': '{by} deixou {channel} guardar mensagens de qualquer idade',
  guardar_posts: '{by} limitou quantas mensagens {channel} guarda: {value}',
  'guardar_posts off': '{by} deixou {channel} guardar qualquer número de mensagens',
  fixado: '{by} fixou a mensagem {which} em {channel}',
  'fixado off': '{by} desafixou a mensagem {which} em {channel}',
  editar: '{by} editou a mensagem {value} de {whom} em {channel}',
  apagar: '{by} apagou a mensagem {value} de {whom} em {channel}',
  apagar_recentes: '{by} apagou as mensagens de {whom} das últimas 24 horas: {value}',
  gancho: '{by} criou o webhook {which} em {channel}',
  'gancho off': '{by} revogou o webhook {which} {where}',
  pagina: '{by} mudou o endereço do mural para {value}',
  'pagina off': '{by} removeu o endereço do mural',
  arquivo_max: '{by} mudou o tamanho máximo de um anexo',
  'arquivo_max off': '{by} restaurou o tamanho máximo padrão de um anexo',
  cota_canais: '{by} mudou a cota de canais e webhooks de cada conta',
  'cota_canais off': '{by} restaurou a cota de canais e webhooks de cada conta',
  cota_itens: '{by} mudou a cota de reações e outros itens de cada conta',
  'cota_itens off': '{by} restaurou a cota de reações e outros itens de cada conta',
  cota_usuarios: '{by} mudou a cota de contas de cada convite',
  'cota_usuarios off': '{by} restaurou a cota de contas de cada convite',
  espaco_conta: '{by} mudou a cota de anexos de cada conta',
  'espaco_conta off': '{by} restaurou a cota padrão de anexos de cada conta',
  espaco_aberto: '{by} mudou a cota de anexos dos nomes sem senha',
  'espaco_aberto off': '{by} restaurou a cota padrão de anexos dos nomes sem senha',
});

/**
 * @param {Entry} entry
 * @param {{user: (name: string) => string, channel: (name: string) => string}} shown How users and channels are named.
 */
export function describeEntry({ user, ajuste: setting, canal, qual: which, valor: value }, shown) {
  const until = setting === 'silenciado' && typeof value === 'number' ? value : 0;
  const variant = !value ? 'off' : isPermanent(until) ? 'permanent' : `= ${value}`;
  const key = /** @type {keyof ENGLISH} */ ([`${setting} ${variant}`, setting].find((each) => Object.hasOwn(ENGLISH, each)) ?? 'unknown');
  const channel = shown.channel(canal);
  const where = canal ? say('inChannel', { channel }) : say('onBoard');
  return say(key, { by: user ? shown.user(user) : say('operator'), whom: shown.user(which), which, channel, where, setting, value: `${value}`, until: time(until) });
}
