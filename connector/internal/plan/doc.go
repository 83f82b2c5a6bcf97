// Package plan decides how a session of a connector starts. [Make] is a pure function of the
// configuration, the stored state and the results of earlier sessions. Package connector carries
// out the [Plan].
package plan
