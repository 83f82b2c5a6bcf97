package simulation

import (
	"slices"
	"time"

	"cdcd/internal/test/env/simnet"
)

// brokerFaults are the ordinary events of a Kafka cluster and its network. They lose no data.
func brokerFaults() []action {
	hasPeers := func(s settings) bool { return s["brokers"] != "1" }
	maybeRestart := []string{"wait", "wait", "crash"} // some requests occur only at a start
	return []action{
		newErrorAction("produce-error", produceErrors(), nil),
		newErrorAction("coordinator-error", coordinatorErrors(), maybeRestart),
		newErrorAction("lookup-error", lookupErrors(), maybeRestart),
		{name: "move-leaders", weight: 3, needs: hasPeers, run: func(w *world, _ arguments) { w.broker.moveLeaders(w.ctx, func(int32) bool { return true }) }},
		{name: "move-coordinator", weight: 3, needs: hasPeers, run: func(w *world, _ arguments) { w.broker.cluster.RehashCoordinators() }},
		{name: "restart-broker", weight: 3, args: []argument{numberBelow(3), durationUpTo(20 * time.Second)}, needs: hasPeers, run: restartBroker},
		// The data of a moment is delayed, and may arrive after its sender has timed out or crashed.
		{name: "hold", weight: 1, args: []argument{oneOf("kafka", "broker0", "broker1", "database"), durationUpTo(45 * time.Second)}, then: maybeRestart, run: func(w *world, args arguments) {
			w.network.disturb(args[0], simnet.Link{Delay: args.duration(1)}, 50*time.Millisecond)
		}},
	}
}

// newErrorAction returns an action whose arguments are one of some errors, and the number of requests that fail.
func newErrorAction(name string, choices []brokerError, then []string) action {
	var names []string
	for _, e := range choices {
		names = append(names, e.String())
	}
	return action{name: name, weight: 1, args: []argument{oneOf(names...), oneOf("1", "1", "2", "5", "20")}, then: then, run: func(w *world, args arguments) {
		w.broker.fail(choices[slices.Index(names, args[0])], args.number(1), func() { w.trace.count("response", args[0]) })
	}}
}

// restartBroker makes one broker unreachable for some time, and elects other leaders.
func restartBroker(w *world, args arguments) {
	w.network.disturb("broker"+args[0], simnet.Link{Down: true}, args.duration(1))
	w.broker.moveLeaders(w.ctx, func(leader int32) bool { return int(leader) == args.number(0) })
	w.broker.cluster.RehashCoordinators()
}
