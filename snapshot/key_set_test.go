package snapshot

import (
	"errors"
	"math"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
)

func TestKeySet_RejectsInvalidInput(t *testing.T) {
	table, err := schema.New(schema.WithFlavor(event.MariaDB.Dialect())).Define(schema.ID{Database: "d", Name: "t"},
		"CREATE TABLE t (n INT, ip INET6, s VARCHAR(9), at DATETIME, d TIME, f DOUBLE, big DECIMAL(30), u UUID, p POINT)")
	if err != nil {
		t.Fatal(err)
	}
	for column, values := range map[string][]event.Value{
		"n":       {{Kind: event.String, Bytes: []byte("secret")}, {Kind: event.Absent}, {Kind: 200}},
		"ip":      {{Kind: event.String, Bytes: []byte("secret'")}, {Kind: event.String, Bytes: []byte("::1%secret'")}},
		"s":       {{Kind: event.String, Bytes: []byte("secret\xff")}},
		"at":      {{Kind: event.Datetime, Num: math.MaxUint64}},
		"d":       {{Kind: event.Time, Num: 1 << 63}},
		"f":       {{Kind: event.Float64, Num: math.Float64bits(math.NaN())}},
		"big":     {{Kind: event.BigDecimal, Bytes: []byte("secret")}},
		"u":       {{Kind: event.Binary, Bytes: make([]byte, 17)}},
		"p":       {{Kind: event.Null}},
		"unknown": {{Kind: event.Int}},
	} {
		for _, v := range values {
			_, err := NewKeySet(table, []int{table.Column(column)}, [][]event.Value{{v}})
			if !errors.Is(err, ErrInvalidKey) || strings.Contains(err.Error(), "secret") {
				t.Errorf("column %s, value %v: got %v", column, v, err)
			}
		}
	}
	if _, err := NewKeySet(table, []int{0, 2}, [][]event.Value{{{Kind: event.Int}}}); !errors.Is(err, ErrInvalidKey) {
		t.Errorf("a key with too few values: got %v", err)
	}
}
