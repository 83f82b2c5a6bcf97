package clienttest

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/large/largevalue"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/javatest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/s3test"
	"cdcd/sink/registry"
)

// largeTopics holds the topics of one table, published in each mode and format.
type largeTopics struct {
	kafka               *kafkatest.Cluster
	bucket              objectstore.Config
	directory, registry string              // URLs
	topics              map[string][]string // by mode: s3, file or chunk
	checksums           []string            // the SHA-256 of the body after each change
}

func TestLargeValues(t *testing.T) {
	trackClientFiles(t)
	l := publishLargeValues(t)
	examples := map[string]*exec.Cmd{}
	t.Run("read", func(t *testing.T) {
		t.Run("bakdata", l.checkBakdata)
		for _, language := range []string{"java", "go", "python"} {
			t.Run(language, func(t *testing.T) {
				cmd := example(t, language, "Documents")
				examples[language] = cmd
				t.Parallel()
				l.checkExample(t, cmd, language+"-s3", l.bucket.URL, slices.Concat(l.topics["s3"], l.topics["chunk"]))
				l.checkExample(t, cmd, language+"-file", l.directory, l.topics["file"])
			})
		}
	})
	l.deleteObjects(t)
	for language, cmd := range examples {
		t.Run("missing object in "+language, func(t *testing.T) {
			t.Parallel()
			_, log := start(t, l.command(cmd, language+"-missing", l.bucket.URL, l.topics["s3"]))
			missing := regexp.MustCompile("(?i)missing ?object")
			daemontest.Until(t, time.Minute, "the object is reported", nil, func() bool { return missing.MatchString(log.String()) })
		})
	}
}

func TestLargeValues_ReadmesQuoteTheExamples(t *testing.T) {
	for language, file := range map[string]string{"go": "documents/main.go", "java": "Documents.java", "python": "documents.py"} {
		code, err := os.ReadFile(path.Join(clients, language, "example", file))
		check(t, err)
		sample := largeValuesSample(t, path.Join(clients, language, "README.md"))
		if !strings.Contains(strings.Join(strings.Fields(string(code)), " "), strings.Join(strings.Fields(sample), " ")) {
			t.Errorf("%s does not contain the README's sample:\n%s", file, sample)
		}
	}
}

// largeValuesSample returns the first code block under a page's heading "Large values".
func largeValuesSample(t *testing.T, file string) string {
	t.Helper()
	page, err := os.ReadFile(file)
	check(t, err)
	match := regexp.MustCompile("(?s)## Large values.*?```\\w+\n(.+?)```").FindSubmatch(page)
	if match == nil {
		t.Fatalf("%s has no sample for large values", file)
	}
	return string(match[1])
}

func publishLargeValues(t *testing.T) *largeTopics {
	t.Helper()
	schemas := httptest.NewServer(registry.NewMemory())
	t.Cleanup(schemas.Close)
	l := &largeTopics{
		kafka: kafkatest.Fake(t), bucket: s3test.Start(t).Bucket(t), directory: "file://" + t.TempDir(),
		registry: schemas.URL, topics: map[string][]string{},
	}
	confineAWS(t, l.bucket)
	l.bucket.URL += "/values"
	server, largest := mysqltest.Shared(t, mysqltest.MySQL97), 2_500_000
	if daemontest.Everything() {
		server.Exec(t, "SET GLOBAL max_allowed_packet = 1 << 30")
		largest = 100 << 20
	}
	s := connectShop(t, server)
	insert := func(id, size int) {
		s.query(t, fmt.Sprintf("INSERT INTO documents VALUES (%d, REPEAT(CONCAT('é\"', UUID()), %d))", id, size/39+1))
		l.checksums = append(l.checksums, s.query(t, fmt.Sprint("SELECT SHA2(body, 256) FROM documents WHERE id = ", id))...)
	}
	s.query(t, "CREATE TABLE documents (id INT PRIMARY KEY, body LONGTEXT) CHARSET utf8mb4")
	insert(1, 1_200_000)
	insert(2, 10)
	d := daemontest.New(t, daemontest.Config{Kafka: l.kafka.Bootstrap(), Connectors: l.connectors(t, s)})
	d.Start()
	l.waitForRecords(t, d, 1)
	insert(3, largest)
	s.query(t, "DELETE FROM documents WHERE id = 1")
	empty := fmt.Sprintf("%x", sha256.Sum256(nil))
	l.checksums = append(l.checksums, empty, empty) // the delete and its tombstone
	insert(4, 1000)
	l.waitForRecords(t, d, 3)
	d.Stop()
	return l
}

// connectors creates a topic and returns a connector for each mode and format.
func (l *largeTopics) connectors(t *testing.T, s *shop) map[string]map[string]string {
	t.Helper()
	all := map[string]map[string]string{}
	for mode, properties := range map[string]map[string]string{
		"s3":    {"cdcd.large.values": "store", "cdcd.large.store.url": l.bucket.URL, "cdcd.large.store.endpoint": l.bucket.Endpoint},
		"file":  {"cdcd.large.values": "store", "cdcd.large.store.url": l.directory},
		"chunk": {"cdcd.large.values": "chunk"},
	} {
		for _, format := range []string{"json", "avro"} {
			p, prefix := connectorProperties(t, s.server, s.name, len(all)), mode+"-"+format
			maps.Copy(p, properties)
			p["topic.prefix"], p["producer.override.compression.type"] = prefix, "none"
			if format == "avro" {
				maps.Copy(p, converters("io.confluent.connect.avro.AvroConverter", map[string]string{"schema.registry.url": l.registry}))
				delete(p, "value.converter.replace.null.with.default")
			}
			topic := prefix + "." + s.name + ".documents"
			l.kafka.CreateTopic(t, topic, 2, map[string]string{"max.message.bytes": "1000000"})
			all[mode+"+"+format], l.topics[mode] = p, append(l.topics[mode], topic) // "+" is escaped in object names
		}
	}
	return all
}

// waitForRecords waits until each topic contains all changes, and checks how many are large values.
func (l *largeTopics) waitForRecords(t *testing.T, d *daemontest.Daemon, wantLarge int) {
	t.Helper()
	for _, topic := range slices.Concat(slices.Collect(maps.Values(l.topics))...) {
		var small, large int
		d.Until(2*time.Minute, topic+" is complete", func() bool {
			small, large = 0, 0
			for _, r := range l.kafka.Consume(t, topic) {
				if index := r.Header(largevalue.IndexHeader); index == "0" || r.Header(largevalue.BackedHeader) != "" {
					large++
				} else if index == "" {
					small++
				}
			}
			return small+large >= len(l.checksums)
		})
		if large != wantLarge {
			t.Fatalf("%s contains %d large values, want %d", topic, large, wantLarge)
		}
	}
}

// confineAWS points the AWS SDKs of this process and its children at the test server.
func confineAWS(t *testing.T, b objectstore.Config) {
	t.Helper()
	for name, value := range map[string]string{
		"EC2_METADATA_DISABLED": "true", "ENDPOINT_URL": b.Endpoint, "ENDPOINT_URL_S3": b.Endpoint,
		"ENDPOINT_URL_STS": b.Endpoint, "ENDPOINT_URL_SSO": b.Endpoint, "ENDPOINT_URL_SSO_OIDC": b.Endpoint,
		"REGION": b.Region, "DEFAULT_REGION": b.Region, "ACCESS_KEY_ID": b.AccessKeyID, "SECRET_ACCESS_KEY": b.SecretAccessKey,
		"CONFIG_FILE": os.DevNull, "SHARED_CREDENTIALS_FILE": os.DevNull,
	} {
		t.Setenv("AWS_"+name, value)
	}
}

func (l *largeTopics) command(example *exec.Cmd, group, store string, topics []string) *exec.Cmd {
	cmd := exec.Command(example.Path, example.Args[1:]...)
	cmd.Args = append(cmd.Args, l.kafka.Bootstrap(), group, strings.Join(topics, ","), store, l.registry)
	cmd.Env = example.Env
	return cmd
}

// checkExample compares the bodies that an example reads with the database's, and waits for its commits.
func (l *largeTopics) checkExample(t *testing.T, example *exec.Cmd, group, store string, topics []string) {
	t.Helper()
	var want []string
	for _, topic := range topics {
		for _, checksum := range l.checksums {
			want = append(want, topic+" sha256="+checksum)
		}
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(l.kafka.Brokers()...))
	check(t, err)
	defer client.Close()
	var earlier kadm.Offsets // an earlier consumer's commit, which has a leader epoch
	earlier.AddOffset(topics[0], 0, 0, 0)
	earlier.AddOffset(topics[0], 1, 0, 0)
	check(t, kadm.NewClient(client).CommitAllOffsets(t.Context(), group, earlier))
	checkChecksums(t, l.command(example, group, store, topics), want)
	records := l.kafka.Consume(t, topics...)
	daemontest.Until(t, time.Minute, "all offsets are committed", nil, func() bool {
		offsets, err := kadm.NewClient(client).FetchOffsets(t.Context(), group)
		check(t, err)
		return !slices.ContainsFunc(records, func(r kafkatest.Record) bool { return offsets[r.Topic][r.Partition].At <= r.Offset })
	})
}

// checkBakdata reads the S3 topics with the properties in the consumer guide.
func (l *largeTopics) checkBakdata(t *testing.T) {
	t.Parallel()
	classPath, err := javatest.FetchBakdata(t.Context())
	fetch.Require(t, err)
	var want []string
	for _, r := range l.kafka.Consume(t, l.topics["s3"]...) {
		checksum := fmt.Sprintf("%x", sha256.Sum256(r.Value))
		if r.Value == nil {
			checksum = "null"
		} else if r.Header(largevalue.BackedHeader) != "" {
			checksum = path.Base(string(r.Value))
		}
		want = append(want, r.Topic+" sha256="+checksum)
	}
	cmd := exec.Command("java", append([]string{"-XX:TieredStopAtLevel=1", "-cp", classPath, "Bakdata"}, l.topics["s3"]...)...)
	cmd.Stdin = strings.NewReader(strings.Join([]string{
		largeValuesSample(t, "../../../../docs/guides/consumers.md"), "large.message.s3.endpoint=" + l.bucket.Endpoint,
		"bootstrap.servers=" + l.kafka.Bootstrap(), "group.id=bakdata", "auto.offset.reset=earliest",
		"key.deserializer=org.apache.kafka.common.serialization.ByteArrayDeserializer",
	}, "\n"))
	checkChecksums(t, cmd, want)
}

// checkChecksums starts a consumer and compares the checksums that it prints, in any order.
func checkChecksums(t *testing.T, cmd *exec.Cmd, want []string) {
	t.Helper()
	process, log := start(t, cmd)
	line := regexp.MustCompile(`\S+ sha256=(\w{64}|null)`)
	var got []string
	daemontest.Until(t, 2*time.Minute, "the consumer has read all records", process.Done(), func() bool {
		got = line.FindAllString(log.String(), -1)
		return len(got) >= len(want)
	})
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the consumer read %q, want %q", got, want)
	}
}

func (l *largeTopics) deleteObjects(t *testing.T) {
	t.Helper()
	store, err := objectstore.Open(t.Context(), l.bucket, s3store.Driver{})
	check(t, err)
	defer store.Close()
	for object, err := range store.List(t.Context(), "") {
		check(t, err)
		check(t, store.Delete(t.Context(), object.Key))
	}
}
