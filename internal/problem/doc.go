// Package problem gives errors a type, so that no decision depends on the words of a message.
//
// An error declares its [Kind] where it arises:
//
//	var ErrTimeout = problem.Kind{Code: "source.connection-lost", Retry: problem.Always, Class: problem.Source}.
//		New("timed out waiting for the server")
//
// Callers wrap it with %w as usual, and errors.Is still finds it. [Of] combines the kinds in a chain. An
// error that declares nothing is not retried, unless it is one of the library errors in library.go.
//
// A message describes the failure. The commands that fix it are [Advice], because only the caller knows
// the connector's name and whether the reader can run them. [Explain] appends them. A [Report] accompanies
// a message to another process. Sentences that earlier releases send or store are in package frozen.
package problem
