package runbook

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// readMessages maps each test message to a part of its remedy, or to "none".
func readMessages(t testing.TB) map[string]string {
	t.Helper()
	text, err := os.ReadFile("testdata/messages.txt")
	if err != nil {
		t.Fatal(err)
	}
	messages := map[string]string{}
	for line := range strings.SplitSeq(string(text), "\n") {
		if line != "" && line[0] != '#' {
			want, message, _ := strings.Cut(line, " <= ")
			messages[message] = want
		}
	}
	return messages
}

func TestFind(t *testing.T) {
	r := Load()
	for message, want := range readMessages(t) {
		if got, found := r.Find("", message); found == (want == "none") || (found && !strings.Contains(got.Text, want)) {
			t.Errorf("%s:\ngot %q, want %q", message, got.Text, want)
		}
		if n := testing.AllocsPerRun(100, func() { r.Find("", message) }); n > 0 {
			t.Errorf("%s: %v allocations", message, n)
		}
	}
}

func TestFind_NoFragmentIsShadowed(t *testing.T) {
	r := Load()
	for _, p := range r.patterns {
		message := strings.Join(p.parts, "<script>")
		if got, _ := r.Find("", message); appliesTo(p.row.chapter, message) && got != p.row.Remedy {
			t.Errorf("%s:\ngot %q, want %q", message, got.Text, p.row.Text)
		}
	}
}

// A reworded fragment must not silently lose its priority.
func TestPriorities_NameExistingFragments(t *testing.T) {
	unused := fragmentPriorities()
	for _, row := range Load().Rows() {
		for _, fragment := range row.Fragments {
			delete(unused, fragment)
		}
	}
	for fragment := range unused {
		t.Errorf("messages.yaml no longer quotes %q; update priority.go", fragment)
	}
}

// The page shows a remedy without its section, so the remedy must link to the consequences.
func TestRemedy_LinksToOffsetReset(t *testing.T) {
	resets := regexp.MustCompile(`(?i)reset (--to|to |the offsets to)|skip the transaction|start over|resume from (raft|Kafka)|republish from`)
	instructions := regexp.MustCompile(`#(resetting-offsets|skip-a-transaction|start-over|resume-from-|republish-from-)`)
	for _, row := range Load().Rows() {
		if resets.MatchString(row.Text) && !instructions.MatchString(row.HTML) {
			t.Errorf("no link to the instructions: %s", row.Text)
		}
	}
}

func TestRemedy_Markup(t *testing.T) {
	got, _ := Load().Find("", "not authorized to describe <b>")
	want := Remedy{
		HTML: `Grant <a href="/ui/docs/guides/production.md#kafka-acls"><code>DescribeConfigs</code></a>.`, Text: "Grant DescribeConfigs.",
		Section: "Tables and records", Anchor: "tables-and-records",
	}
	if got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestRemedy_CitesOnlyEmbeddedPages(t *testing.T) {
	for _, row := range Load().Rows() {
		if strings.Contains(row.Text, ".md)") {
			t.Errorf("a link became text; embed its page in package docs: %s", row.Text)
		}
	}
}

func BenchmarkFind(b *testing.B) {
	r, messages := Load(), readMessages(b)
	for b.Loop() {
		for message := range messages {
			r.Find("", message)
		}
	}
	b.ReportMetric(float64(b.Elapsed())/float64(b.N*len(messages)), "ns/message")
}

func TestRemedy_NamesConnector(t *testing.T) {
	for _, row := range Load().Rows() {
		if r := row.For("-<b>"); strings.Contains(r.Text+r.HTML, "CONNECTOR") || strings.Contains(r.HTML, "<b>") {
			t.Errorf("%s: %s", row.Code, r.HTML)
		}
	}
	r, _ := Load().Find("mark.present", "")
	if got, want := r.For("-a b").Text, "cdcd verify --marked --repair -- '-a b'"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
