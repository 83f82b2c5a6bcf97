package soaktest

import (
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/wait"
)

// year ages a cluster. The first node never restarts, so that it shows leaks.
type year struct {
	cluster
	archive string
	day     int
	series  map[string][]float64 // one value for each month
}

func TestYear_CostsLevelOff(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	y := &year{cluster: newCluster(t, ""), archive: t.TempDir(), series: map[string][]float64{}}
	y.server.Exec(t, "CREATE TABLE shop.events (day INT PRIMARY KEY) PARTITION BY RANGE (day) (PARTITION p0 VALUES LESS THAN (1))")
	maps.Copy(y.props, map[string]string{
		"cdcd.archive.enabled": "true", "cdcd.archive.store.url": "file://" + y.archive, "cdcd.archive.keys": "c29hay1zb2FrLXNvYWstc29hay1zb2FrLXNvYWstc28=",
		"cdcd.archive.segment.ms": "100", "cdcd.archive.retention.ms": "1000",
	})
	y.start()
	y.moveTo(y.Nodes[0])
	for range 12 {
		y.runDays(15)
		y.edit()
		y.runDays(15)
		y.restartAndMeasure()
		y.failOver()
	}
	y.compareMedians()
}

func (y *year) compareMedians() {
	for _, cost := range slices.Sorted(maps.Keys(y.series)) {
		values := y.series[cost]
		y.t.Logf("%-28s %.2f", cost, values)
		spring, end := median(values[2:5]), median(values[9:])
		if cost != startTime && end > 1.2*spring {
			y.t.Errorf("%s grew from %.2f to %.2f", cost, spring, end)
		}
	}
}

// runDays leaves only the binlog of these days.
func (y *year) runDays(days int) {
	for range days {
		y.day++
		y.server.Exec(y.t,
			fmt.Sprintf("ALTER TABLE shop.events ADD PARTITION (PARTITION p%d VALUES LESS THAN (%d))", y.day, y.day+1),
			fmt.Sprintf("INSERT INTO shop.events VALUES (%d)", y.day), fmt.Sprint("ALTER TABLE shop.events DROP PARTITION p", y.day-1),
			"CREATE TABLE shop.import (id INT PRIMARY KEY)", "INSERT INTO shop.import VALUES (1)", "DROP TABLE shop.import",
			fmt.Sprintf("CREATE TABLE scratch.report_%d (id INT)", y.day), "DROP TABLE IF EXISTS scratch.report",
			fmt.Sprintf("RENAME TABLE scratch.report_%d TO scratch.report", y.day))
		y.churn("scratch", 20)
		y.churn(name, 10)
	}
	y.sync()
	y.purge(2)
	time.Sleep(time.Second) //nolint:forbidigo // the days must last long enough for a session to prune, and for segments to expire
}

// One long session shows the leaks that a restart would free. A session prunes only hourly, so the heap
// is relative to a node that stores the same growing history.
func TestYear_OneSessionLevelsOff(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	y := &year{cluster: newCluster(t, ""), series: map[string][]float64{}}
	y.start()
	y.moveTo(y.Nodes[0])
	y.server.Exec(y.t, "CREATE TABLE scratch.moved_0 ("+wideColumns()+") ENGINE=MyISAM")
	const renames = 600
	owner, other := y.Nodes[0].Daemon, y.Nodes[2].Daemon
	for month := range 12 {
		var statements []string
		for i := month * renames; i < (month+1)*renames; i++ {
			statements = append(statements, fmt.Sprintf("RENAME TABLE scratch.moved_%d TO scratch.moved_%d", i, i+1))
		}
		y.server.Exec(y.t, statements...)
		y.churn(name, 50)
		y.sync()
		y.record("relative heap", y.metric(owner, heapGoal)/y.metric(other, heapGoal))
		y.record("goroutines", y.metric(owner, "go_goroutines"))
	}
	y.compareMedians()
}

func (y *year) record(cost string, value float64) { y.series[cost] = append(y.series[cost], value) }

func (y *year) failOver() {
	n := y.Nodes[1]
	y.moveTo(n)
	n.Kill()
	y.sync()
	n.Start()
	y.Ready()
	y.moveTo(y.Nodes[0])
}

// measureArchive returns the megabytes that retention leaves of an idle archive.
func (y *year) measureArchive() (size float64) {
	const quiet = 3 * time.Second // exceeds the retention and the interval of its checks
	y.sync()                      // the newest segment never expires, so it gets the same content each time
	y.Until(time.Minute, "the archive's size is steady", func() bool {
		size = measureDirectory(y.archive)
		return !wait.Within(quiet, func() bool { return measureDirectory(y.archive) != size })
	})
	return size
}

// startTime is only printed. The allocations of a start measure its work on a busy machine too.
const startTime = "start of the connector, s"

func (y *year) restartAndMeasure() {
	n := y.Nodes[0]
	y.record("heap goal, MB", y.metric(n.Daemon, heapGoal)/megabyte)
	y.record("goroutines", y.metric(n.Daemon, "go_goroutines"))
	y.record("data directory, MB", measureDirectory(filepath.Join(n.Dir, "data")))
	y.record("archive, KB", 1000*y.measureArchive())
	y.record("state topic, MB", float64(y.measureState())/megabyte)

	countStarts := func() int { return strings.Count(n.Log.String(), "streaming") }
	starts, before, began := countStarts(), y.metric(n.Daemon, allocated), time.Now()
	n.Do(http.MethodPost, "/connectors/"+name+"/restart?includeTasks=true")
	y.Until(time.Minute, "the connector restarts", func() bool { return countStarts() > starts })
	y.record(startTime, time.Since(began).Seconds()) //nolint:forbidigo // only printed
	y.record("allocations of a start, MB", (y.metric(n.Daemon, allocated)-before)/megabyte)
}

// measureDirectory returns the megabytes of the files that are not deleted meanwhile.
func measureDirectory(dir string) (size float64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, _ error) error {
		if info != nil && !info.IsDir() {
			size += float64(info.Size()) / megabyte
		}
		return nil
	})
	return size
}
