package redact

import "testing"

func TestCheckJoined(t *testing.T) {
	f := func(name, value string, joined bool) {
		t.Helper()
		if err := CheckJoined(map[string]string{name: value}); (err != nil) != joined {
			t.Errorf("%s=%s: got %v", name, value, err)
		}
	}
	f("database.user", "cdcddatabase.password=a", true)
	f("database.user", "cdcd database.password:a", true)
	f("database.password=a", "b", true)
	f("database.password", "database.password=a", false)
	f("sasl.jaas.config", `M required oauth.ssl.truststore.password="a";`, false)
	f("alias", "${database.password:default}", false)
	f("message.key.columns", "a.b:c,d;mydatabase.password:id", false)
	f("message.key.columns", "a.b:c database.password:a", true)
	f("snapshot.select.statement.overrides.d.keystore", "SELECT * FROM d.keystore WHERE keystore.password = ''", false)
	f("transforms.f.condition", "value.database.password == null", false)
}
