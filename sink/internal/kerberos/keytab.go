package kerberos

import (
	"fmt"
	"slices"
	"strings"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/etypeID"
	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"cdcd/internal/base/panics"
	"cdcd/textfile"
)

// aesTypes lists the supported encryption types, preferred first. RFC 8429 deprecates RC4 and 3DES,
// and the library lacks their GSSAPI tokens.
var aesTypes = []int32{
	etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES256_CTS_HMAC_SHA384_192,
	etypeID.AES128_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA256_128,
}

// CheckKeytab returns an error unless the keytab contains a usable key. It does not need krb5.conf.
func (l *Login) CheckKeytab() error {
	name, realm, _ := strings.Cut(l.Principal, "@")
	_, err := l.readKeys(name, realm)
	return err
}

// readKeys returns the principal's keys of the highest version, preferred first. An empty realm
// matches every realm.
func (l *Login) readKeys(name, realm string) (keys []types.EncryptionKey, err error) {
	data, err := textfile.ReadReferenced(l.Keytab)
	if err != nil {
		return nil, err
	}
	var table keytab.Keytab
	if panics.Catch(func() { err = table.Unmarshal(data) }) != nil || err != nil {
		// The library's error contains the file's content.
		return nil, fmt.Errorf("%s is not a valid keytab; check it with klist -ke", l.Keytab)
	}
	var version uint32
	for _, e := range table.Entries {
		if strings.Join(e.Principal.Components, "/") != name || (realm != "" && e.Principal.Realm != realm) {
			continue
		}
		if e.KVNO > version {
			version, keys = e.KVNO, nil
		}
		if e.KVNO == version && slices.Contains(aesTypes, e.Key.KeyType) {
			keys = append(keys, e.Key)
		}
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("%s contains no AES key for %s; check it with klist -ke", l.Keytab, strings.TrimSuffix(name+"@"+realm, "@"))
	}
	slices.SortStableFunc(keys, func(a, b types.EncryptionKey) int {
		return slices.Index(aesTypes, a.KeyType) - slices.Index(aesTypes, b.KeyType)
	})
	return keys, nil
}
