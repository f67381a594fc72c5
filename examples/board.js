// A client of the board: node board.js [USER [CHANNEL [TEXT [BROKER [PROXY]]]]]; first: npm install
const { randomBytes } = require("node:crypto");
const { setTimeout: sleep } = require("node:timers/promises");
const { decode, encode } = require("@msgpack/msgpack");
const { Request, Subscriber } = require("zeromq");

const [user = "ana", channel = "geral", text = "Bom dia!", ...endpoints] = process.argv.slice(2);
const [brokerAt = "tcp://127.0.0.1:5555", proxyAt = "tcp://127.0.0.1:5558"] = endpoints;
let clock = 0; // Lamport's: one more before each request, and never less than a clock that was received
let wanted = 1; // the number of the next post to show

function connect(Kind, endpoints, receiveTimeout) {
  const socket = new Kind({
    immediate: true, receiveTimeout, // send only to a broker that is connected
    tcpKeepalive: 1, tcpKeepaliveIdle: 10, tcpKeepaliveInterval: 10, tcpKeepaliveCount: 3, connectTimeout: 5000, // notice a broken link
  });
  endpoints.split(",").forEach((endpoint) => socket.connect(endpoint));
  return socket;
}

let broker = connect(Request, brokerAt, 5000);
const proxy = connect(Subscriber, proxyAt, 2000);
proxy.subscribe(channel, "\0heads"); // a post that not everybody may read causes only a wake-up, under the second topic

// Repeat a request until there is an answer. A request with the same id takes effect once.
async function ask(service, fields) {
  const id = randomBytes(8).toString("hex");
  for (;;) {
    clock += 1;
    const data = { ...fields, id, timestamp: Date.now() / 1000, clock };
    await broker.send(encode({ service, data }));
    const answer = await broker.receive().catch(() => null);
    if (!answer) { // in 5 s: a new socket finds a broker that works
      broker.close();
      broker = connect(Request, brokerAt, 5000);
      continue;
    }
    const reply = decode(answer[0]).data;
    clock = Math.max(clock, reply.clock);
    if (reply.status !== "erro") return reply;
    if (!("tente_em" in reply)) throw new Error(reply.description);
    await sleep(1000 * reply.tente_em);
  }
}

// Print a post if it is the next one; return false if an earlier one is missing.
function show(post) {
  clock = Math.max(clock, post.clock);
  if (post.seq === wanted && "message" in post) {
    console.log(`#${wanted} ${post.user}: ${post.message} (clock ${post.clock})`);
    wanted += 1;
  }
  return post.seq < wanted;
}

async function main() {
  await ask("login", { user });
  await ask("channel", { channel, user });
  await ask("publish", { user, channel, message: text });
  for (let complete = false, checked = 0, woken = 0; ; ) {
    if (!complete || Date.now() > checked + 2000) { // publications can get lost, the history has all posts
      const page = await ask("history", { channel, desde: wanted - 1 });
      if (page.messages.length) wanted = Math.max(wanted, page.messages[0].seq); // the oldest posts may be gone
      complete = page.messages.every(show) && !page.mais;
      checked = Date.now();
    } else {
      const [topic, body] = await proxy.receive().catch(() => []);
      if (topic?.toString() === channel) complete = show(decode(body)); // "geral2" comes to "geral", too
      const wakeUp = topic?.toString() === "\0heads" && decode(body).data.users.servers;
      if (wakeUp && wakeUp !== woken && Date.now() > checked + 1000) [complete, woken] = [false, wakeUp]; // beacons repeat a skipped one
    }
  }
}
main().catch((error) => { console.error(error.message); process.exit(1); });
