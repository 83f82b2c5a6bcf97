package main

import "testing"

func TestStartupWait(t *testing.T) {
	for message, want := range map[string]bool{
		"timed out after 2m0s waiting until ready":                              true,
		"timed out after 1m0s waiting until every node is ready":                true,
		"timed out after 1m30s waiting until a node runs shop":                  true,
		"timed out after 1m0s waiting until all of it is seen":                  false,
		"timed out after 1m0s waiting until the consumer has the table after x": false,
		"timed out after 30s waiting until the late write is refused":           false,
		"timed out after 2m0s waiting until logged: statement format":           false,
	} {
		if got := startupWait.MatchString(message); got != want || !daemonWait.MatchString(message) {
			t.Errorf("%q: startup wait is %v, want %v", message, got, want)
		}
	}
}
