package main

import "testing"

func TestStartupWait(t *testing.T) {
	for message, want := range map[string]bool{
		"not ready after 2m0s":                              true,
		"not every node is ready after 1m0s":                true,
		"not a node runs shop after 1m30s":                  true,
		"not all of it is seen after 1m0s":                  false,
		"not the consumer has the table after x after 1m0s": false,
		"not the late write is refused after 30s":           false,
		"not logged: statement format after 2m0s":           false,
	} {
		if got := startupWait.MatchString(message); got != want || !daemonWait.MatchString(message) {
			t.Errorf("%q: startup wait is %v, want %v", message, got, want)
		}
	}
}
