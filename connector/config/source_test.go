package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse_Servers(t *testing.T) {
	many := "a"
	for i := range maxServers {
		many += fmt.Sprint(",a", i)
	}
	for value, want := range map[string]string{
		"a": "a:3310", "a:1": "a:1", "::1": "[::1]:3310", "[::1]": "[::1]:3310",
		"a, b:2 ,\n[::1]:3,::2":  "[a:3310 b:2 [::1]:3 [::2]:3310]",
		"a,A:3310":               "entry 2 repeats",
		"a,b:65536":              "entry 2: want a port",
		"a:,b":                   "entry 1: want a port",
		"a,:1":                   "entry 2: want host",
		"a:1:2,b":                "entry 1: want host",
		"a,,b":                   "separated by commas",
		"a b":                    "separated by commas",
		strings.Repeat("a", 256): "longer than 255",
		many:                     "more than 16",
	} {
		c, _, err := Parse("shop", shop("database.hostname", value, "database.port", "3310"))
		got := c.Source().Address()
		if c.Servers != nil {
			got = fmt.Sprint(c.Servers.Endpoints)
		}
		if got != want && !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %s and %v, want %s", value, got, err, want)
		}
	}
}

func TestParse_ServersWarnOfWrites(t *testing.T) {
	_, warnings, err := Parse("shop", shop("database.hostname", "a,b", "heartbeat.interval.ms", "1000", "heartbeat.action.query", "DO 1", "read.only", "false"))
	if strings.Count(fmt.Sprint(warnings), "errant") != 2 {
		t.Errorf("got %v, %v", warnings, err)
	}
}
