import assert from 'node:assert/strict';
import test from 'node:test';

import './navigator.js';
import { complete } from '../../../bulletin/roles/web/page/basics/text.js';
import { PeopleFinder } from '../../../bulletin/roles/web/page/model/names/finder.js';

const NAMES = { vr: 'Vitória Ramos', ana: 'Ana Lima', Anabela: '', 'caio.lima': '', js: 'Silva, João', davi: 'Davi Vital', lu: 'Lúcia', lucia2: 'Lucia' };
const finder = new PeopleFinder(Object.entries(NAMES).map(([name, shown]) => ({ name, display_name: shown })));
const resolved = (list) => finder.resolve(list).map(({ entry, users }) => (users.length === 1 ? users[0] : [entry, ...users.sort()]));

test('the beginning of any word completes, whatever its case and accents, and the beginning of a name comes first', () => {
  assert.deepEqual(['vit', 'RAMOS vító', '@vr', 'ana', 'tória'].map((typed) => finder.complete(typed)), [['vr', 'davi'], ['vr'], ['vr'], ['ana', 'Anabela'], []]);
});

test('a list may come from a spreadsheet, a mail or a document', () => {
  const lists = [
    'ana,vr',
    '\ufeff"Ana Lima";"VITORIA\u00a0 RAMOS"\r\n',
    '@ana\t\nvitória ramos\t\n\n',
    '1. ana\n- Vito\u0301ria Ramos',
  ];
  for (const list of lists) assert.deepEqual(resolved(list), ['ana', 'vr'], list);
  assert.deepEqual(resolved('Silva, João\nana'), ['js', 'ana']);
});

test('an unknown entry puts only its neighbours in doubt, and a part of a word names nobody', () => {
  assert.deepEqual(resolved('zeca, lima, anab, ana, davi, LUCIA, ..., constructor'),
    [['zeca'], ['lima'], ['anab'], ['ana'], 'davi', ['LUCIA', 'lu', 'lucia2'], ['...'], ['constructor']]);
});

test('a name that is a list of other people does not take their place', () => {
  const names = { bia: 'Bia Souza', cl: 'Caio Lima', eva: 'bia, caio', 'Bia Souza;Caio Lima': '' };
  const among = new PeopleFinder(Object.entries(names).map(([name, shown]) => ({ name, display_name: shown })));
  for (const list of ['Bia, Caio', 'Bia Souza;Caio Lima']) assert.ok(among.resolve(list)[0].users.includes('cl'), list);
});

test('a name as a list spells it does not take the place of its bearer', () => {
  for (const name of ['1. Vitória Ramos', '- Vitória Ramos', 'VITORIA RAMOS']) {
    const among = new PeopleFinder([{ name: 'vr', display_name: 'Vitória Ramos' }, { name }]);
    assert.deepEqual(among.resolve(name)[0].users.sort(), [name, 'vr']);
    assert.equal(among.complete(name)[0], name);
  }
});

test('a name with other marks is only suggested', () => {
  for (const [name, other] of [['Văn Hùng', 'Văn Hưng'], ['कमल', 'कोमल'], ['ハン', 'パン']]) {
    const among = new PeopleFinder([{ name: 'x', display_name: name }]);
    assert.deepEqual(among.resolve(`${name}\n${other}`).map(({ users }) => users), [['x'], []]);
    assert.deepEqual(among.complete(other), ['x']);
  }
});

const CLASS = {
  pa: 'Pedro Alves',
  beatriz: 'Beatriz Lima',
  mv: 'Marcos Vieira',
  am: 'Ana Maria',
  jd: '🌸Júlia D’Ávila🌸',
  2: '',
};
const school = new PeopleFinder(
  Object.entries(CLASS).map(([name, shown]) => ({ name, display_name: shown })),
);
const chosen = (list) => school.resolve(list).map(({ users }) => (users.length === 1 ? users[0] : null));

test('a row is one person, whatever its columns and their order', () => {
  for (const list of [
    'Alves, Pedro\nVieira, Beatriz',
    'Alves, Pedro\nSilva, Ana Maria',
    'Pedro Alves\nSilva, Ana Maria',
    'Pedro Alves\nMarcos Vieira, Ana Maria',
    'Alves, Pedro; Vieira, Beatriz',
    'Pedro\tAlves\r\nBeatriz\tVieira\r\n',
    'Nome\tÚltimo nome\tTurno\nPedro\tAlves\tmanhã\nAna Maria\tSilva\ttarde',
    'Nome\tApelido\nPedro\tAlves\nBeatriz\tVieira',
    'Nome\nAlves, Pedro\nAna Maria, Silva',
    'Nome do responsável\tNome do aluno\nMarcos Vieira\tPedro Alves\nAna Maria\t',
    '1 Pedro Alves\n2 Beatriz Vieira',
    '1\tAlves, Pedro\t3B\n2\tVieira, Beatriz\t3B',
    '\ufeffNº;Nome;E-mail;Situação\r\n1;PEDRO ALVES;p@example.org;ativo\r\n' +
      ';;;\r\n2;Beatriz Vieira;b@example.org;ativa',
    'id,name,class\n1,"Alves, Pedro",A\n2,"Vieira, Beatriz",A',
    'Sobrenome\tNome\nAlves\tPedro\nVieira\tBeatriz',
    'Responsável\tAluno\nMarcos Vieira\tPedro Alves\nAna Maria\tZeca Reis',
    'Usuário\tTurno\npa\tmanhã\nzeca\ttarde',
    'First name,Last name,Username\nPedro,Alves,pa\nBeatriz,Lima,mv',
    '1.Pedro Alves\n2.Beatriz Vieira',
    '01 – Pedro Alves\n02 – Beatriz Vieira',
    'Nome\tResponsáveis\nPedro Alves\t"Rui ""Ruca"" Alves\r\nMarcos Vieira\nAna Maria"\nZeca Reis\t',
    'Nome,Obs\nPedro Alves,"mãe; Ana Maria"\nZeca Reis,',
  ]) assert.deepEqual(chosen(list), ['pa', null], list);
});

test('nobody is chosen by a part of a name, or from a row with two people', () => {
  for (const list of [
    'Vieira',
    'Vieira, Beatriz',
    'Beatriz\tVieira',
    'Beatriz\tVieira\tmanhã',
    'Maria Ana',
    'Nome\tSobrenome\nAna Maria\tSilva',
    'Pedro Alves\tMarcos Vieira\nZeca Reis\tAna Maria',
    'Pedro Alves\tMarcos Vieira',
    'Pedro Alves,Marcos Vieira\nBeatriz Lima,Ana Maria',
    'Joana Reis\tMarcos Vieira\nCaio Reis\tRita Reis\n\tAna Maria',
    'Nome\tAluno\nMarcos Vieira\tPedro Alves',
    'Nome do responsável\tCriança\nMarcos Vieira\tZeca Reis',
    'Nome\tResto\nBeatriz\tVieira',
    'Ana Maria\tSouza\nCaio\tReis',
    'Vieira, Beatriz, Turma B',
    'beatriz,vieira,manhã',
    'Silva, Ana Maria, Turma B',
    'Silva Santos, Ana Maria',
    'Professor:\tMarcos Vieira\nNº\tNome\n1\tZeca Reis',
    '"Silva\nAna Maria"\nZeca Reis',
  ]) {
    assert.deepEqual(chosen(list).filter(Boolean), [], list);
  }
  assert.deepEqual(school.resolve('Vieira\nZeca').map(({ isPartial }) => isPartial), [true, false]);
});

test('without a header, a full name before other words is only suggested', () => {
  assert.deepEqual(school.resolve('Pedro\tAlves\tmanhã\nBeatriz\tVieira\ttarde'), [
    { entry: 'Pedro, Alves', users: [], isPartial: true },
    { entry: 'Beatriz, Vieira, tarde', users: [], isPartial: false },
  ]);
});

test('a list may have several people in each line', () => {
  assert.deepEqual(chosen('pa, Beatriz Lima,\nMarcos Vieira'), ['pa', 'beatriz', 'mv']);
  assert.deepEqual(chosen('Pedro Alves, Zeca Reis, Ana Maria'), ['pa', null, 'am']);
});

test('suggestions ignore punctuation and decoration', () => {
  for (const typed of ['avila', 'davila', "d'av", 'julia']) {
    assert.deepEqual(school.complete(typed), ['jd'], typed);
    assert.deepEqual(complete(Object.values(CLASS), typed), [CLASS.jd], typed);
  }
  assert.deepEqual(chosen("Julia D'Avila"), ['jd']);
});

test('a guardian is not suggested in the place of an unknown student', () => {
  assert.deepEqual(school.resolve('Responsável\tNome\nMarcos Vieira\tZeca Reis'), [{ entry: 'Marcos Vieira, Zeca Reis', users: [], isPartial: false }]);
});
