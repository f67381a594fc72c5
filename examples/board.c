/* A client of the board: ./board [USER [CHANNEL [TEXT [BROKER [PROXY]]]]]; needs libzmq and jansson, speaks JSON. */
#include <jansson.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <zmq.h>

static const char *args[] = {"", "ana", "geral", "Bom dia!", "tcp://127.0.0.1:5555", "tcp://127.0.0.1:5558"};
static void *context, *broker;
static json_int_t lamport; /* one more before each request, and never less than a clock that was received */

static void *connect_to(int type, const char *endpoints) {
    int options[][2] = {{ZMQ_IMMEDIATE, 1}, {ZMQ_RCVTIMEO, 5000}, /* send only to a broker that is connected */
        {ZMQ_TCP_KEEPALIVE, 1}, {ZMQ_TCP_KEEPALIVE_IDLE, 10}, {ZMQ_TCP_KEEPALIVE_INTVL, 10}, /* notice a broken link */
        {ZMQ_TCP_KEEPALIVE_CNT, 3}, {ZMQ_CONNECT_TIMEOUT, 5000}};
    void *made = zmq_socket(context, type);
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        zmq_setsockopt(made, options[i][0], &options[i][1], sizeof(int));
    char *list = strdup(endpoints);
    for (char *one = strtok(list, ","); one; one = strtok(NULL, ",")) zmq_connect(made, one);
    free(list);
    return made;
}

/* Repeat a request until there is an answer. A request with the same id takes effect once. */
static json_t *ask(const char *service, json_int_t last) {
    static char frame[1 << 21], id[64];
    static int asked;
    static json_t *reply;
    const char *refusal = NULL;
    json_int_t clock = 0; double wait = 1; int size;
    sprintf(id, "%lx-%x-%d", (long)time(NULL), getpid(), ++asked);
    for (; wait; sleep(wait)) {
        json_t *request = json_pack("{s:s, s:{s:s, s:s, s:s, s:I, s:s, s:I, s:f}}", "service", service, "data",
            "user", args[1], "channel", args[2], "message", args[3], /* what an operation does not need is ignored */
            "desde", last, "id", id, "clock", ++lamport, "timestamp", (double)time(NULL));
        if (!request) exit((puts("This is not UTF-8."), 2));
        zmq_send(broker, frame, json_dumpb(request, frame, sizeof frame, 0), 0);
        json_decref(request);
        if ((size = zmq_recv(broker, frame, sizeof frame, 0)) < 0) { /* no answer in 5 s: a new socket finds a broker that works */
            zmq_close(broker), broker = connect_to(ZMQ_REQ, args[4]);
            continue;
        }
        json_decref(reply);
        reply = json_loadb(frame, size, 0, NULL);
        refusal = NULL, wait = 0;
        json_unpack(reply, "{s:{s:I, s?s, s?F}}", "data", "clock", &clock, "description", &refusal, "tente_em", &wait);
        lamport = clock > lamport ? clock : lamport;
    }
    if (refusal) exit((puts(refusal), 1));
    return json_object_get(json_object_get(reply, "data"), "messages");
}

/* Wait for a post, or for 5 s. Beacons and wake-ups count at most once a second, since most concern others. */
static void wait_for_news(void *proxy) {
    char topic = 0; /* its first byte */
    for (time_t since = time(NULL); !topic && time(NULL) == since; zmq_recv(proxy, NULL, 0, 0))
        if (zmq_recv(proxy, &topic, 1, 0) < 0) return;
}

int main(int argc, char **argv) {
    memcpy(args, argv, sizeof *argv * (argc < 6 ? argc : 6));
    context = zmq_ctx_new(), broker = connect_to(ZMQ_REQ, args[4]);
    void *proxy = connect_to(ZMQ_SUB, args[5]);
    zmq_setsockopt(proxy, ZMQ_SUBSCRIBE, args[2], strlen(args[2]));
    zmq_setsockopt(proxy, ZMQ_SUBSCRIBE, "\0heads", 6); /* a post that not everybody may read causes only a wake-up */
    ask("login", 0), ask("channel", 0), ask("publish", 0);
    for (json_int_t last = 0, clock;; wait_for_news(proxy)) {
        json_t *posts = ask("history", last), *post;
        const char *user, *text;
        for (size_t i = 0; (post = json_array_get(posts, i)); i++) {
            json_unpack(post, "{s:I, s:s, s:s, s:I}", "seq", &last, "user", &user, "message", &text, "clock", &clock);
            printf("#%lld %s: %s (clock %lld)\n", last, user, text, clock);
        }
        fflush(stdout);
    }
}
