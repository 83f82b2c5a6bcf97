package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"
	"testing/synctest"

	"cdcd/internal/reset/edit"
)

func TestOffsets_FrozenNodeTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		frozen := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			conn, _ := net.Pipe()
			return conn, nil
		}}
		s := remoteState{node: nodeClient{url: "http://localhost", client: &http.Client{Transport: frozen}, noTimeout: true}}
		_, positionsErr := s.listPositions(t.Context())
		_, tablesErr := s.listTables(t.Context(), "")
		_, resetErr := s.plan(t.Context(), edit.Reset{}, true)
		for _, err := range []error{positionsErr, tablesErr, resetErr} {
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v, want a timeout", err)
			}
		}
	})
}
