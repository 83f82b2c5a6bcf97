package rows

import "testing"

func TestCanonicalJSON(t *testing.T) {
	for selected, want := range map[string]string{
		`{"a b": [1, true, "x\", \\"]}`:                                `{"a b":[1,true,"x\", \\"]}`,
		`[1.50, -1e15, 12345678.0, 0.0001]`:                            `[1.50,-1000000000000000,12345678,0.000100000000000000004792173602385929598312941379845142364501953125]`,
		`[18446744073709551615, 123456789012345678.91]`:                `[18446744073709551615,123456789012345678.91]`,
		`["\u001f\\u001f", "base64:type15:YQ\n=="]`:                    `["\u001F\\u001f","YQ=="]`,
		`["2024-02-29 01:02:03.120000", "838:00:00.000000"]`:           `["2024-02-29 01:02:03.12","838:00:00"]`,
		`["2024-02-29 01:02:03.123456", "9999-12-31 23:59:59.000000"]`: `["2024-02-29 01:02:03.123456","9999-12-31 23:0-5:59"]`,
	} {
		for _, text := range []string{selected, want} {
			if got := AppendCanonicalJSON(nil, []byte(text)); string(got) != want {
				t.Errorf("%s: got %s, want %s", text, got, want)
			}
		}
		for n := range selected { // a truncated document must not cause a panic
			AppendCanonicalJSON(nil, []byte(selected[:n]))
		}
	}
}
