package pagetest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/clustertest"
)

const (
	openPages       = 50
	refreshInterval = 2 * time.Second // as in refresh.js
)

// TestLoad reports the CPU usage of the nodes without and with open pages. Of the 1,000 connectors,
// all but fifty are stopped, so that they fit on a small machine. The charts contain minutes of
// history instead of an hour.
func TestLoad(t *testing.T) {
	if os.Getenv("CDCD_PAGE_LOAD") == "" {
		t.Skip("runs only with CDCD_PAGE_LOAD=1 (make page-load)")
	}
	s := startShop(t)
	names := []string{"orders", "payments", "catalog", "customers", "inventory", "reviews"}
	s.measurePages(t, names)

	s.primary.Exec(t, "SET GLOBAL max_connections = 1000")
	for len(names) < 1000 {
		name := fmt.Sprint("tenant", len(names))
		if len(names) < openPages {
			s.createTable(t, name+".orders", 1)
			s.addConnector(t, name, name, nil)
		} else {
			s.addStoppedConnector(t, s.connectAsAdmin(t), name)
		}
		names = append(names, name)
	}
	s.Owner(names[openPages-1])
	s.measurePages(t, names)
}

// TestLoad_StoppedConnectors reports the CPU usage of a single node, without and with 1,000 stopped connectors.
func TestLoad_StoppedConnectors(t *testing.T) {
	if os.Getenv("CDCD_PAGE_LOAD") == "" {
		t.Skip("runs only with CDCD_PAGE_LOAD=1 (make page-load)")
	}
	s := &shop{kafka: kafkatest.Fake(t), lastServerID: 5400}
	s.Cluster = clustertest.New(t, clustertest.Config{Kafka: s.kafka, Nodes: 1})
	for _, n := range s.Nodes {
		n.Write("cdcd.yaml", strings.Replace(n.Read("cdcd.yaml"), "http: {", "http: {token: "+adminToken+", ", 1))
		n.Start()
	}
	s.startDatabases(t)
	s.Ready()
	period := time.Duration(daemontest.Setting(t, "CDCD_PAGE_SECONDS", 20)) * time.Second
	admin := s.connectAsAdmin(t)
	empty := s.measureCPU(t, period/2)
	for i := range 1000 {
		s.addStoppedConnector(t, admin, fmt.Sprint("tenant", i))
	}
	time.Sleep(period / 4) //nolint:forbidigo // excludes the first checks from the measurement
	t.Logf("in percent of a core: %.1f empty, %.1f with 1,000 stopped connectors", empty, s.measureCPU(t, period))
}

// measurePages opens the pages on a follower, which must request its data from the leader. Half
// of them are overviews, and the others show different connectors.
func (s *shop) measurePages(t *testing.T, connectors []string) {
	t.Helper()
	period := time.Duration(daemontest.Setting(t, "CDCD_PAGE_SECONDS", 20)) * time.Second
	leader := s.Leader()
	server := s.Others(leader)[0]
	origin := "http://" + server.HTTP()
	time.Sleep(period / 4) //nolint:forbidigo // excludes the connectors' start from the measurement
	without := s.measureCPU(t, period)

	ctx, cancel := context.WithCancel(t.Context())
	var pages sync.WaitGroup
	defer pages.Wait()
	defer cancel()
	var refreshes atomic.Int64
	stagger := time.Tick(refreshInterval / openPages)
	for i := range openPages {
		client, path := newSession(t, origin), "/ui"
		if i%2 == 1 {
			path = connectorPath(connectors[i/2%len(connectors)])
		}
		pages.Go(func() {
			for range wait.Ticks(ctx, refreshInterval) {
				if err := loadPage(t.Context(), client, http.MethodGet, origin+path, ""); err != nil {
					t.Error(err)
					return
				}
				refreshes.Add(1)
			}
		})
		<-stagger
	}
	refreshes.Store(0)
	with := s.measureCPU(t, period)

	t.Logf("%d connectors, leader %s, %d pages on %s, %.1f requests per second; in percent of a core:",
		len(connectors), leader.ID, openPages, server.ID, float64(refreshes.Load())/period.Seconds())
	for i, n := range s.Nodes {
		t.Logf("  %s: %4.1f without pages, %4.1f with pages, difference %+.1f", n.ID, without[i], with[i], with[i]-without[i])
	}
}

// measureCPU returns each node's CPU usage during the next period, in percent of a core.
func (s *shop) measureCPU(t *testing.T, period time.Duration) (percent []float64) {
	t.Helper()
	read := func() (used []time.Duration) {
		for _, n := range s.Nodes {
			cpu, err := machine.CPU(n.PID())
			if err != nil {
				t.Fatal(err)
			}
			used = append(used, cpu)
		}
		return used
	}
	before := read()
	time.Sleep(period) //nolint:forbidigo // the period of a measurement
	for i, after := range read() {
		percent = append(percent, 100*(after-before[i]).Seconds()/period.Seconds())
	}
	return percent
}

// newSession returns a logged-in client. Like a browser, it keeps its connection and accepts gzip.
func newSession(t *testing.T, origin string) *http.Client {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	client := &http.Client{Jar: jar, Transport: &http.Transport{}, Timeout: time.Minute}
	t.Cleanup(client.CloseIdleConnections)
	if err := loadPage(t.Context(), client, http.MethodPost, origin+"/ui/login", "token="+operatorToken); err != nil {
		t.Fatal(err)
	}
	return client
}

func loadPage(ctx context.Context, client *http.Client, method, url, form string) error {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(form))
	if err != nil {
		return err
	}
	request.Header.Set("Sec-Fetch-Site", "same-origin")
	if form != "" {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}
