package incremental

import "testing"

func TestInnoDBOption_AfterOtherOptions(t *testing.T) {
	for options, want := range map[string]bool{
		"ENGINE=InnoDB DEFAULT CHARSET=latin1":                                       true,
		"/*!50100 TABLESPACE `innodb_system` */ ENGINE=InnoDB":                       true,
		"/*!50100 STORAGE DISK */ /*!80023 AUTOEXTEND_SIZE=4194304 */ ENGINE=InnoDB": true,
		"/*!50100 TABLESPACE `t` */ ENGINE=MyISAM":                                   false,
		"ENGINE=MyISAM COMMENT=') ENGINE=InnoDB'":                                    false,
	} {
		if got := innoDBOption.MatchString("CREATE TABLE `t` (\n  `id` int\n) " + options); got != want {
			t.Errorf("%s: got %t, want %t", options, got, want)
		}
	}
}
