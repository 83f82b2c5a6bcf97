package mutant

// Bug names a set of replaced functions. Its value is the name of its constant.
type Bug string

const (
	// BehindMirror resumes from raft's copy of the position, which lags behind Kafka's.
	BehindMirror Bug = "BehindMirror"
	// EarlyState reads the state before it has fenced the previous owner.
	EarlyState Bug = "EarlyState"
	// NoSession resumes under a session that is not the newest.
	NoSession Bug = "NoSession"
	// BlindEndTxn repeats an EndTxn whose outcome is unknown.
	BlindEndTxn Bug = "BlindEndTxn"
	// MidCommit commits while a source transaction is half written.
	MidCommit Bug = "MidCommit"
	// AheadPosition commits the position of the next transaction.
	AheadPosition Bug = "AheadPosition"
	// SharedState keeps the state of all connectors in one partition.
	SharedState Bug = "SharedState"
	// MidReconnect reconnects in the middle of a source transaction.
	MidReconnect Bug = "MidReconnect"
	// Zombie fences the current owner when a batch is rejected, and resends the batch.
	Zombie Bug = "Zombie"
	// Stubborn keeps running a connector that has moved to another node. This gives the other
	// bugs of a former owner time to take effect.
	Stubborn Bug = "Stubborn"
	// AnySession opens a session for a node that the connector is not placed on.
	AnySession Bug = "AnySession"
	// Crashes panics at a row of a table named panics. At a row of a table named kills it ends
	// the process, as a stack overflow or the OOM killer would.
	Crashes Bug = "Crashes"
)

// Replace declares that a daemon with the bug calls a function literal instead of a function or
// method of the same package. Inside the literal, a call reaches the original:
//
//	var _ = mutant.Replace(mutant.Stubborn, (*Manager).stop, func(m *Manager, name string) {
//		if name == "" {
//			m.stop(name)
//		}
//	})
//
// Replace does nothing at run time. [Overlay] reads its calls from the source.
func Replace[F any](bug Bug, _, _ F) Bug { return bug }
