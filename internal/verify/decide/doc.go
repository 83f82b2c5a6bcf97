// Package decide determines what follows from the comparison of a topic with its table: whether a repair
// runs, waits for approval or is refused, and which marks remain.
//
// It is pure. cdcd verify and the daemon describe a comparison as a [Situation], and execute its [Decision].
package decide
