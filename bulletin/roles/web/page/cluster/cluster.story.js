// What the answers of api/cluster mean: values in, values out. Sentences are [key, values].

/** Seconds without a heartbeat after which a server is shown as silent: two were missed. */
export const SILENT = 2;

/** A clock that is further off than this, in seconds, is worth a line. */
const CLOCK_OFF = 0.05;

const isSilent = (server) => !server.alive || server.heard > SILENT;

/** What a server is: leader, follower, candidate, silent or starting. */
export function role(server, leader) {
  if (isSilent(server)) return 'silent';
  if (server.name === leader) return 'leader';
  if (server.term === null) return 'starting';
  return leader && server.leader === leader ? 'follower' : 'candidate';
}

/** Who leads and works; a dead leader is named until the reference gives it up. */
export function leaderOf(state) {
  const leader = state.servers.find((server) => server.name === state.leader);
  return leader && !isSilent(leader) ? leader : null;
}

/** Whether there is something to see. A reference that has just started first waits for the servers' heartbeats. */
export const isKnown = ({ reference, rounds, servers }) =>
  reference && (rounds > 0 || servers.every((server) => server.heard !== null));

/** How the board is: {tone: 'good', 'warning' or 'bad', sentence}. */
export function headline(state) {
  const { servers } = state;
  const leader = leaderOf(state);
  const silent = servers.filter(isSilent).map((server) => server.name);
  const voters = servers.filter((server) => server.votes); // none, if the log is in etcd
  const [count, needed] = [servers.length, voters.length && Math.floor(voters.length / 2) + 1];
  const alive = voters.filter((server) => !isSilent(server)).length;
  if (!state.reference) return { tone: 'warning', sentence: ['noReference'] };
  if (!isKnown(state)) return { tone: 'warning', sentence: ['newReference'] };
  if (!count) return { tone: 'warning', sentence: ['noServers'] };
  if (servers.every((server) => server.term === null && server.alive)) return { tone: 'warning', sentence: ['leaderUnknown', { count }] };
  if (alive < needed) return { tone: 'bad', sentence: ['tooFew', { alive, count: voters.length, needed }] };
  // A server that is cut off from the others still sends its heartbeats to the reference.
  const apart = servers.filter((server) => !['leader', 'follower'].includes(role(server, leader?.name)));
  const hasQuorum = voters.filter((server) => !apart.includes(server)).length >= needed;
  if (!leader || !hasQuorum) return { tone: 'bad', sentence: [needed ? 'electing' : 'noLeader', { needed }] };
  const names = apart.map((server) => server.name);
  if (names.length > silent.length) return { tone: 'warning', sentence: ['apart', { leader: leader.name, names }] };
  if (silent.length) return { tone: 'warning', sentence: ['silentSome', { leader: leader.name, names: silent }] };
  return { tone: 'good', sentence: ['fine', { leader: leader.name }] };
}

/**
 * How far each log reaches, {name: {last, committed}}, compared at the same moment. What a server says is up to a second old, and
 * the leader may have written more since then; so only what the leader had in an earlier answer counts as missing.
 */
export function reach(state, earlier) {
  const end = Math.max(...state.servers.map((server) => server.last));
  const before = new Map(earlier.servers.map((server) => [server.name, server]));
  const due = before.get(leaderOf(state)?.name)?.last ?? Infinity;
  return Object.fromEntries(
    state.servers.map((server) => {
      const { name, committed } = server;
      const last = !isSilent(server) && server.last >= due ? end : server.last;
      const open = Math.max(0, Math.min(server.last, before.get(name)?.last ?? 0) - committed);
      return [name, { last, committed: last - open }];
    }),
  );
}

/** Compares each answer with those before; the first one is how it was, and no event. */
export class Story {
  #begun = false;
  #reference = true;
  #leader = ''; // with its term
  #silent = new Map(); // name → when it was heard last
  #behind = new Map(); // name → the last entry that it had when it fell silent
  #off = new Set(); // the clocks that are wrong

  /** The events since the last answer, as sentences. */
  tell(state) {
    const events = [];
    if (state.reference !== this.#reference) events.push([state.reference ? 'referenceBack' : 'referenceGone']);
    this.#reference = state.reference;
    if (!isKnown(state)) return events;
    for (const server of state.servers) this.#look(server, state.time, events);
    const leader = leaderOf(state);
    if (leader) {
      const office = `${state.term} ${leader.name}`;
      if (office !== this.#leader) events.push(['nowLeads', { name: leader.name, term: state.term }]);
      this.#leader = office;
      for (const server of state.servers) this.#catchUp(server, leader, events);
    }
    for (const clock of state.clocks) {
      const off = Math.abs(clock.offset) > CLOCK_OFF;
      if (off && !this.#off.has(clock.name)) events.push(['clockOff', { name: clock.name, offset: Math.abs(clock.offset) }]);
      if (off) this.#off.add(clock.name);
      else this.#off.delete(clock.name);
    }
    if (this.#begun) return events;
    this.#begun = true;
    return [];
  }

  #look(server, time, events) {
    const { name } = server;
    const before = this.#silent.get(name);
    if (isSilent(server) && before === undefined) {
      this.#silent.set(name, time - (server.heard ?? 0));
      if (server.last !== null && !this.#behind.has(name)) this.#behind.set(name, server.last);
      events.push(['fellSilent', { name }]);
    } else if (!isSilent(server) && before !== undefined) {
      this.#silent.delete(name);
      const seconds = Math.round(time - server.heard - before);
      events.push(['isBack', { name, seconds }]);
    }
  }

  #catchUp(server, leader, events) {
    const had = this.#behind.get(server.name);
    if (had === undefined || isSilent(server) || server.last === null || server.last < leader.committed) return;
    this.#behind.delete(server.name);
    if (server.last > had) events.push(['caughtUp', { name: server.name, count: server.last - had }]);
  }
}
