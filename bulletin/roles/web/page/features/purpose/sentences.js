// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  question: 'What is the board for?',
  escola: 'A school with minors',
  universidade: 'A university',
  equipe: 'A team',
  purpose: 'Purpose',
  notChosen: 'Not chosen. At a school or a university, teachers get a badge.',
  choose: 'Choose',
  change: 'Change',
  purposeHelp: 'At a school or a university, teachers get a badge. Your other settings stay, '
    + 'apart from the proposals that you accept.',
  proposals: 'Proposed settings, which you can change later',
  politica: 'Only invited people may join. People without a password are logged out.',
  contato: 'Pupils write privately only with teachers, and create no channels',
  anuncios: 'The first channel, which everybody reads, is only for announcements',
  robos_reservados: 'Only administrators add bots',
  fixar_e_chamar: 'Everybody may pin posts and use @all in public channels, except announcements',
  provas_dias: 'Administrators keep a reported post for {value} days after its deletion',
  needsPasswords: 'Private messages can be restricted only if everybody has a password. '
    + 'Change who may join, or untick that proposal.',
  needsReview: 'Private messages are not restricted yet, because existing channels could become read-only.',
  notSaved: 'The board is set up, but some settings were not saved',
  notSavedHelp: '{reason} You can finish under “Administration › Board settings” in your menu.',
  teachers: 'Teachers',
  teachersHelp: 'Teachers have a badge, and the links to their classes create accounts.',
  review: 'Review',
  whoTeaches: 'Who is a teacher?',
  whoTeachesHelp: 'The ticked people have the badge “Teacher”, and can invite newcomers. '
    + 'A pupil can own a space too, so tick only people whom you know. '
    + 'If private messages are restricted, a class without a teacher becomes read-only.',
  nobody: 'There are no teachers yet. Invite them under “Administration › Invite people” in your menu.',
  revokeQuestion: 'Revoke the role of the unticked teachers?',
  revoke: 'Revoke the role',
  notRevoked: 'No role was revoked. Check the list, and save again.',
  owns: 'Owner of {spaces}',
  evidenceDays: 'Days to keep a reported post after its deletion',
  notKept: 'Not kept',
  privacyUrl: 'Link to your privacy notice',
}, {
  question: 'Para que serve o mural?',
  escola: 'Uma escola com menores',
  universidade: 'Uma universidade',
  equipe: 'Uma equipe',
  purpose: 'Finalidade',
  notChosen: 'Não escolhida. Em uma escola ou universidade, os docentes ganham um selo.',
  choose: 'Escolher',
  change: 'Mudar',
  purposeHelp: 'Em uma escola ou universidade, os docentes ganham um selo. Os outros ajustes '
    + 'continuam, fora as sugestões que você aceitar.',
  proposals: 'Ajustes sugeridos, que você pode mudar depois',
  politica: 'Só pessoas convidadas entram. Quem não tem senha é desconectado.',
  contato: 'Alunos só conversam em privado com docentes e não criam canais',
  anuncios: 'O primeiro canal, que todos leem, é só para avisos',
  robos_reservados: 'Só administradores adicionam bots',
  fixar_e_chamar: 'Todos podem fixar mensagens e usar @todos nos canais públicos, exceto nos de avisos',
  provas_dias: 'Os administradores guardam uma mensagem denunciada por {value} dias depois de apagada',
  needsPasswords: 'Só é possível restringir as mensagens privadas se todos têm senha. '
    + 'Mude quem pode entrar ou desmarque essa sugestão.',
  needsReview: 'As mensagens privadas ainda não foram restringidas, pois canais existentes poderiam ficar '
    + 'só para leitura.',
  notSaved: 'O mural foi configurado, mas alguns ajustes não foram salvos',
  notSavedHelp: '{reason} Você pode concluir em “Administração › Ajustes do mural”, no seu menu.',
  teachers: 'Docentes',
  teachersHelp: 'Os docentes têm um selo, e os links das turmas deles criam contas.',
  review: 'Revisar',
  whoTeaches: 'Quem é docente?',
  whoTeachesHelp: 'As pessoas marcadas têm o selo “Docente” e podem convidar pessoas novas. '
    + 'Um aluno também pode ser dono de um espaço, então marque só quem você conhece. '
    + 'Com as mensagens privadas restritas, uma turma sem docente fica só para leitura.',
  nobody: 'Ainda não há docentes. Convide-os em “Administração › Convidar pessoas”, no seu menu.',
  revokeQuestion: 'Revogar o papel dos docentes desmarcados?',
  revoke: 'Revogar o papel',
  notRevoked: 'Nenhum papel foi revogado. Confira a lista e salve de novo.',
  owns: 'Responsável por {spaces}',
  evidenceDays: 'Dias para guardar uma mensagem denunciada depois de apagada',
  notKept: 'Não guardar',
  privacyUrl: 'Link do seu aviso de privacidade',
});
