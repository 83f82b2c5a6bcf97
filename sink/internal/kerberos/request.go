package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/client"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/nametype"
	"github.com/oiweiwei/gokrb5.fork/v9/krberror"
	"github.com/oiweiwei/gokrb5.fork/v9/messages"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
	"cdcd/sink/login"
)

// requestTimeout is below the Kafka client's dial timeout, so that the error names the KDC.
const requestTimeout = 7 * time.Second

// requestTicket obtains a ticket for a broker. It uses a goroutine because the library's lookup of
// SRV records ignores ctx, and ends only at the resolver's timeout.
func (l *Login) requestTicket(ctx context.Context, host string) (*messages.TGSRep, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var reply messages.TGSRep
	done := make(chan error, 1)
	go func() {
		var err error
		if panics.Catch(func() { reply, err = l.exchange(ctx, host) }) != nil {
			err = errors.New("cannot parse the reply of the KDC; check the kdc entries in krb5.conf and the KDC's log")
		}
		if err != nil && ctx.Err() == nil {
			l.failedKDCs.Clear() // the remaining KDCs have failed too, so the next request tries all
		}
		done <- err
	}()
	select {
	case err := <-done:
		return &reply, explainError(err)
	case <-ctx.Done():
		return nil, problem.Errorf("kerberos.unreachable", "cannot reach a KDC over TCP: %w", ctx.Err())
	}
}

// exchange obtains a ticket-granting ticket, and with it the broker's ticket.
func (l *Login) exchange(ctx context.Context, host string) (reply messages.TGSRep, err error) {
	cl, err := l.newClient(ctx)
	if err != nil {
		return reply, err
	}
	defer cl.Destroy() // a referral starts a renewal goroutine
	realm := cl.Credentials.Realm()
	granted, err := authenticate(ctx, cl, l.now())
	if err != nil {
		return reply, err
	}
	reply.KDCRepFields = granted.KDCRepFields
	cl.Config.LibDefaults.Canonicalize = true // allows a referral to the broker's realm
	if other := cmp.Or(cl.Config.ResolveRealm(host), realm); other != realm {
		name := types.NewPrincipalName(nametype.KRB_NT_SRV_INST, "krbtgt/"+other)
		if _, reply, err = cl.TGSREQGenerateAndExchange(name, realm, reply.Ticket, reply.DecryptedEncPart.Key, false); err != nil {
			return reply, err
		}
		realm = other
	}
	name := types.NewPrincipalName(nametype.KRB_NT_SRV_HST, l.Service+"/"+host)
	_, reply, err = cl.TGSREQGenerateAndExchange(name, realm, reply.Ticket, reply.DecryptedEncPart.Key, false)
	return reply, err
}

func (l *Login) newClient(ctx context.Context) (*client.Client, error) {
	c, err := loadConfig()
	if err != nil {
		return nil, err
	}
	name, realm, _ := strings.Cut(l.Principal, "@")
	if realm = cmp.Or(realm, c.LibDefaults.DefaultRealm); realm == "" {
		return nil, errors.New("krb5.conf sets no default_realm; add @REALM to the principal")
	}
	keys, err := l.readKeys(name, realm)
	if err != nil {
		return nil, err
	}
	// The KDC may encrypt its reply with any of the offered types.
	var offered []int32
	for _, key := range keys {
		offered = append(offered, key.KeyType)
	}
	c.LibDefaults.DefaultTktEnctypeIDs, c.LibDefaults.DefaultTGSEnctypeIDs = offered, aesTypes
	c.LibDefaults.UDPPreferenceLimit = 1 // selects TCP, which every KDC must support (RFC 4120, 7.2.2)
	cl := client.NewWithEncryptionKey(name, realm, keys[0], c, client.DisablePAFXFAST(true), client.Dialer(newDialer(ctx, &l.failedKDCs)))
	cl.Credentials.WithEncryptionKey(keys[1:]...)
	return cl, nil
}

// explainError shortens an error of the library and adds the fix. The library reports the KDC's
// error code only as text.
func explainError(err error) error {
	e, ok := errors.AsType[krberror.Krberror](err)
	if !ok {
		return err
	}
	text := e.Error()
	for _, prefix := range []string{"KRB Error: ", "via TCP: ", "error sending to a KDC: "} {
		if _, rest, found := strings.Cut(text, prefix); found {
			text = rest
		}
	}
	fix := "check the principal, and that the keytab contains its current key"
	switch {
	case e.RootCause == krberror.NetworkingError, strings.Contains(text, "KDC_ERR_SVC_UNAVAILABLE"):
		return problem.Errorf("kerberos.unreachable", "cannot reach a KDC over TCP: %s", text)
	case e.RootCause == krberror.EncodingError:
		return errors.New("cannot parse the reply of the KDC; check the kdc entries in krb5.conf and the KDC's log") // the text may quote decrypted bytes
	case strings.Contains(text, "KRB_AP_ERR_BADMATCH"), strings.Contains(e.Error(), "requesting for krbtgt/"):
		fix = "check [domain_realm] in krb5.conf; the broker's realm must trust the principal's realm directly"
	case strings.Contains(text, "KDC_ERR_CLIENT_REVOKED"):
		fix = "unlock or enable the principal"
	case strings.Contains(text, "KDC_ERR_S_PRINCIPAL_UNKNOWN"):
		fix = "check sasl.kerberos.service.name, and address the broker by the host name in its principal"
	case strings.Contains(text, "KDC_ERR_ETYPE_NOSUPP"):
		fix = "enable AES for the principals of cdcd and the broker"
	case strings.Contains(text, "skew"):
		fix = "synchronize the clocks of this machine and the KDC"
	}
	return fmt.Errorf("%w: %s; %s", login.ErrRefused, text, fix)
}
