package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/retry"
)

// mug is the id of the product that the scenarios use.
const mug = 1

// await polls done. It returns an error as soon as a program exits or the connector fails.
func (s *shop) await(ctx context.Context, description string, done func() (bool, error)) error {
	for deadline := time.Now().Add(2 * time.Minute); ; {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if err := errors.Join(s.cdcd.checkAlive(), s.payment.checkAlive(), s.inventory.checkAlive()); err != nil {
			return err
		}
		status := s.readStatus(ctx)
		if connector := status.Connectors()["shop"]; connector.Phase == "failed" {
			return fmt.Errorf("the connector has failed: %s", connector.Error)
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("timed out waiting for %s; cdcd reports %v", description, status.Reasons)
		}
		if err := retry.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}

// awaitEvent waits until the inventory service has processed n events of a row, and returns the
// log line of the nth.
func (s *shop) awaitEvent(ctx context.Context, topic string, id int64, n int) (line string, err error) {
	row := fmt.Sprintf("%s id=%d ", topic, id)
	err = s.await(ctx, row+"in the inventory's log", func() (bool, error) {
		lines, err := s.inventory.searchLog(row)
		if len(lines) >= n {
			line = lines[n-1]
		}
		return line != "", err
	})
	return line, err
}

// readStatus returns the zero Status while cdcd does not respond.
func (s *shop) readStatus(ctx context.Context) (status daemontest.Status) {
	_ = s.getFromCdcd(ctx, "/status", &status)
	return status
}

func (s *shop) getFromCdcd(ctx context.Context, path string, result any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.cdcdAddr+path, http.NoBody)
	if err != nil {
		return err
	}
	return sendRequest(request, result)
}

// post sends a request for the mug to the payment service, and returns the new row's id.
func (s *shop) post(ctx context.Context, resource, requestID string, body []byte) (id int64, err error) {
	url := fmt.Sprintf("http://%s/products/%d/%s", s.paymentAddr, mug, resource)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("X-Request-Id", requestID)
	err = sendRequest(request, &id)
	return id, err
}

func (s *shop) buyMug(ctx context.Context, requestID string) (payment int64, err error) {
	return s.post(ctx, "payments?quantity=1", requestID, nil)
}

// sendRequest decodes the JSON response into result.
func sendRequest(request *http.Request, result any) error {
	response, err := (&http.Client{Timeout: time.Minute}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %s: %s", request.Method, request.URL, response.Status, body)
	}
	return json.Unmarshal(body, result)
}

func (s *shop) readStock(ctx context.Context) (available int, err error) {
	err = s.db.QueryRowContext(ctx, "SELECT available FROM inventory.stock WHERE product_id = ?", mug).Scan(&available)
	return available, err
}

// readLastRecord returns the newest Kafka record of a row.
func (s *shop) readLastRecord(ctx context.Context, topic string, id int64) (kafkatest.Record, error) {
	records, err := s.kafka.Read(ctx, topic)
	if err != nil {
		return kafkatest.Record{}, err
	}
	for _, r := range slices.Backward(records) {
		if bytes.Contains(r.Key, fmt.Appendf(nil, `{"id":%d}`, id)) {
			return r, nil
		}
	}
	return kafkatest.Record{}, fmt.Errorf("topic %s has no record with id %d", topic, id)
}
