package kafkatest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"cdcd/internal/test/env/fetch"
)

// Tools returns a directory with the commands kafka-acls, kafka-configs and kafka-topics. It
// skips the test if they are unavailable.
func Tools(t testing.TB) string {
	t.Helper()
	jars, err := Jars(t.Context())
	fetch.Require(t, err)
	dir, archiveFlag := t.TempDir(), ""
	// Start faster with the JVM class archive, which exists only after a local broker has run.
	if classes := (Config{}).classArchivePath(jars + "-quick"); fileExists(classes) {
		archiveFlag = "-XX:SharedArchiveFile=" + classes
	}
	for name, class := range map[string]string{
		"kafka-acls": "org.apache.kafka.tools.AclCommand", "kafka-configs": "kafka.admin.ConfigCommand", "kafka-topics": "org.apache.kafka.tools.TopicCommand",
	} {
		script := fmt.Sprintf("#!/bin/sh\nexec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xshare:auto %s -Dlog4j2.level=ERROR -cp '%s' %s \"$@\"\n",
			archiveFlag, filepath.Join(jars, "*"), class)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func fileExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
