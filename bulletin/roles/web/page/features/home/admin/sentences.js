// @ts-check

import { sentenceTable } from '../../../basics/sentence-table.js';

export const say = sentenceTable({
  warnings: 'The board needs attention',
  server_silent: 'No answer from {servers}. Another failure may stop the board. Check the machine '
    + 'and its network. For details, run this on one of the board’s machines:',
  disk_space: 'Disk space is running out for {servers}. Uploads stop first, and then posts. Free '
    + 'some space there.',
  disk_full: 'The disk is full, so nobody can post. Free some space on the board’s machine.',
  date_jump: 'The board’s date is days behind its machine’s, so new posts get an old date, and new '
    + 'links expire early. If the machine’s date is right, restart the board. If it is wrong, correct it '
    + 'now, because the board adopts it within an hour.',
  date_unconfirmed: 'The board seems to have been off for over 100 days. It deletes nothing by age '
    + 'until you confirm today’s date.',
  mail_failing: 'E-mail can’t be sent. To see why and what to change, run this on the board’s '
    + 'machine:',
  mail_held: 'E-mail is on hold, because the board was restored. Unless this is a rehearsal, run '
    + 'this on the board’s machine:',
  mail_overrun: 'E-mail summaries are going out late. To see what to change, run this on the board’s '
    + 'machine:',
  backup_failed: 'The last backup failed or was incomplete. Its log on the board’s machine says why. '
    + 'Fix that, and make another backup.',
  backup_overdue: 'A scheduled backup is overdue. Check its timer on the board’s machine. If it was '
    + 'switched off on purpose, run:',
  certificate_expiring: 'The board’s HTTPS certificate expires within two weeks. After that, browsers '
    + 'refuse the board. Renew the certificate, and then restart the web service.',
  unknown: 'The board has found a problem. For details, run this on the board’s machine:',
  confirmDate: 'Confirm the date',
  dateHelp: 'Take the date from a calendar or a phone, since this computer’s may be wrong. Posts '
    + 'that are past their retention limit are then deleted.',
  today: 'Today’s date (YYYY-MM-DD)',
}, {
  warnings: 'O mural precisa de atenção',
  server_silent: 'Sem resposta de {servers}. Outra falha pode parar o mural. Verifique a máquina e a '
    + 'rede dela. Para ver os detalhes, execute em uma das máquinas do mural:',
  disk_space: 'O espaço em disco está acabando em {servers}. Primeiro param os envios de arquivos, '
    + 'depois as mensagens. Libere espaço lá.',
  disk_full: 'O disco está cheio, então ninguém consegue publicar. Libere espaço na máquina do '
    + 'mural.',
  date_jump: 'A data do mural está dias atrás da de sua máquina, então as novas mensagens recebem '
    + 'uma data antiga, e os novos links expiram mais cedo. Se a data da máquina estiver certa, reinicie o '
    + 'mural. Se estiver errada, corrija-a agora, pois o mural a adota em até uma hora.',
  date_unconfirmed: 'O mural parece ter ficado desligado por mais de 100 dias. Ele não apaga nada '
    + 'por idade até você confirmar a data de hoje.',
  mail_failing: 'Não é possível enviar e-mails. Para ver o motivo e o que mudar, execute na máquina '
    + 'do mural:',
  mail_held: 'Os e-mails estão suspensos, pois o mural foi restaurado. Se isto não for um ensaio, '
    + 'execute na máquina do mural:',
  mail_overrun: 'Os resumos por e-mail estão saindo com atraso. Para ver o que mudar, execute na '
    + 'máquina do mural:',
  backup_failed: 'O último backup falhou ou ficou incompleto. O log dele, na máquina do mural, diz o '
    + 'motivo. Corrija isso e faça outro backup.',
  backup_overdue: 'Um backup agendado está atrasado. Verifique o agendamento na máquina do mural. Se '
    + 'ele foi desligado de propósito, execute:',
  certificate_expiring: 'O certificado HTTPS do mural expira em até duas semanas. Depois disso, os '
    + 'navegadores recusam o mural. Renove o certificado e reinicie o serviço web.',
  unknown: 'O mural encontrou um problema. Para ver os detalhes, execute na máquina do mural:',
  confirmDate: 'Confirmar a data',
  dateHelp: 'Veja a data em um calendário ou celular, pois a deste computador pode estar errada. Em '
    + 'seguida, as mensagens que passaram do prazo de retenção são apagadas.',
  today: 'Data de hoje (AAAA-MM-DD)',
});
