// A client of the board: go run . [USER [CHANNEL [TEXT [BROKER [PROXY]]]]]; needs libzmq, and speaks JSON.
package main

import (
	zmq "board/zmq4" // or "github.com/pebbe/zmq4", where that can be had
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"strings"
	"time"
)

type fields = map[string]any

var clock float64 // Lamport's: one more before each request, and never less than a clock that was received
var args = [5]string{"ana", "geral", "Bom dia!", "tcp://127.0.0.1:5555", "tcp://127.0.0.1:5558"}
var broker, proxy *zmq.Socket

func connect(kind zmq.Type, endpoints string) *zmq.Socket {
	socket, _ := zmq.NewSocket(kind)
	socket.SetImmediate(true) // send only to a broker that is connected
	socket.SetRcvtimeo(5 * time.Second)
	socket.SetConnectTimeout(5 * time.Second) // this and what follows: notice a broken link
	socket.SetTcpKeepalive(1)
	socket.SetTcpKeepaliveIdle(10)
	socket.SetTcpKeepaliveIntvl(10)
	socket.SetTcpKeepaliveCnt(3)
	for _, endpoint := range strings.Split(endpoints, ",") {
		socket.Connect(endpoint)
	}
	return socket
}

// Repeat a request until there is an answer. A request with the same id takes effect once.
func ask(service string, data fields) (reply fields) {
	data["id"] = fmt.Sprintf("%x", time.Now().UnixNano())
	for wait := time.Duration(0); reply == nil || reply["tente_em"] != nil; wait = time.Second {
		time.Sleep(wait)
		clock++
		data["clock"], data["timestamp"] = clock, float64(time.Now().UnixMicro())/1e6
		body, _ := json.Marshal(fields{"service": service, "data": data})
		broker.SendBytes(body, 0)
		frames, err := broker.RecvMessageBytes(0)
		if err != nil { // no answer in 5 s: a new socket finds a broker that works
			broker.Close()
			broker = connect(zmq.REQ, args[3])
			continue
		}
		reply = fields{}
		json.Unmarshal(frames[0], &struct{ Data *fields }{&reply})
		clock = math.Max(clock, reply["clock"].(float64))
	}
	if reply["status"] == "erro" {
		log.Fatal(reply["description"])
	}
	return reply
}

func main() {
	copy(args[:], os.Args[1:])
	broker, proxy = connect(zmq.REQ, args[3]), connect(zmq.SUB, args[4])
	proxy.SetSubscribe(args[1])
	proxy.SetSubscribe("\x00heads") // a post that not everybody may read causes only a wake-up
	ask("login", fields{"user": args[0]})
	ask("channel", fields{"channel": args[1], "user": args[0]})
	ask("publish", fields{"user": args[0], "channel": args[1], "message": args[2]})
	for last := 0; ; {
		for _, post := range ask("history", fields{"channel": args[1], "desde": last, "limite": 500})["messages"].([]any) {
			post := post.(fields)
			last = int(post["seq"].(float64)) // the oldest posts may be gone
			fmt.Printf("#%d %s: %s (clock %.0f)\n", last, post["user"], post["message"], post["clock"])
		}
		for since, waits := time.Now(), true; waits; { // until a post comes, or nothing for 5 s
			frames, err := proxy.RecvMessageBytes(0)
			waits = err == nil && frames[0][0] == 0 && time.Since(since) < time.Second // beacons count at most once a second
		}
	}
}
