package kafka

import "time"

// Events holds optional callbacks for metrics and logs. They run on the sink's goroutines, must
// return quickly and must not call the sink.
type Events struct {
	Connected func()           // called when the sink gets a producer ID or an outage ends
	Produced  func(Produced)   // called when a broker acknowledges batches
	Failed    func(Failure)    // called for each failed attempt, even if it is retried
	Queue     func(held int64) // called with the number of buffered bytes

	throttled func(time.Duration) // see target.Hooks.Throttled
}

// Produced summarizes the acknowledged batches of one request.
type Produced struct {
	Broker  int32
	Batches int
	Records int
	Bytes   int64 // size on the wire, after compression
	Latency time.Duration
}

// Failure describes one failed attempt.
type Failure struct {
	Op        string // the operation, such as "produce" or "metadata"
	Broker    int32  // -1 if the request was not for a specific broker
	Topic     string // "" when the whole request failed
	Partition int32
	Class     Class
	Err       error
}

func (e Events) withDefaults() Events {
	if e.Connected == nil {
		e.Connected = func() {}
	}
	if e.Produced == nil {
		e.Produced = func(Produced) {}
	}
	if e.Failed == nil {
		e.Failed = func(Failure) {}
	}
	if e.Queue == nil {
		e.Queue = func(int64) {}
	}
	return e
}
