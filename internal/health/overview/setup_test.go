package overview

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/connector/property"
)

func TestSetup_Addresses(t *testing.T) {
	f := func(props property.Map, want string) {
		t.Helper()
		s := DescribeSetup(props)
		s.NodeBrokers = FindNodeBrokers(s, property.Map{"bootstrap.servers": "k:9092"}, property.Map{"client.service.url": "pulsar://p"})
		expect(t, want, strings.Join([]string{s.Database, s.Sink, s.Namespace, s.Brokers, s.NodeBrokers}, "|"))
	}
	f(property.Map{"database.hostname": "a, b:1,::1", "database.port": "2"}, "a:2, b:1, [::1]:2|Kafka|||k:9092")
	f(property.Map{"database.hostname": "${env:HOME}", kafkaPrefix + "bootstrap.servers": "own:1"}, "${env:HOME}|Kafka||own:1|k:9092")
	f(property.Map{"database.hostname": "a", "cdcd.sink.type": "pulsar", pulsarPrefix + "tenant": "t", pulsarPrefix + "namespace": "n"}, "a:3306|Pulsar|t/n||pulsar://p")
}

func TestSetup_ContainsNoSecret(t *testing.T) {
	const login = "x://user:s3cret@host"
	for _, props := range []property.Map{
		{"database.hostname": "user:s3cret@host", "database.password": "s3cret", "database.user": "${sealed:s3cret}"},
		{kafkaPrefix + "bootstrap.servers": login, kafkaPrefix + "sasl.jaas.config": `Plain required password="s3cret";`},
		{"column.mask.hash.SHA-256.with.salt.s3cret": "a.b.c", "value.converter.schema.registry.url": "http://host?key=s3cret"},
		{"cdcd.sink.type": "pulsar"},
		{"cdcd.sink.type": "pulsar", pulsarPrefix + "client.serviceUrl": login},
	} {
		s := DescribeSetup(props)
		s.NodeBrokers = FindNodeBrokers(s, property.Map{"bootstrap.servers": login}, property.Map{"client.serviceUrl": login})
		if strings.Contains(fmt.Sprint(s), "s3cret") || len(s.Properties) != len(props) {
			t.Errorf("%+v", s)
		}
	}
}
