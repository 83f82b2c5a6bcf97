package kerberos

import (
	"errors"

	"github.com/oiweiwei/gokrb5.fork/v9/client"
	"github.com/oiweiwei/gokrb5.fork/v9/credentials"
	"github.com/oiweiwei/gokrb5.fork/v9/gssapi"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/messages"
	"github.com/oiweiwei/gokrb5.fork/v9/spnego"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"cdcd/internal/base/panics"
)

// Session is the SASL exchange of one connection.
type Session struct {
	key      types.EncryptionKey
	confirm  func() // reports that the broker accepted the ticket
	answered bool
}

func newSession(ticket *messages.TGSRep, confirm func()) (s *Session, first []byte, err error) {
	s = &Session{key: ticket.DecryptedEncPart.Key, confirm: confirm}
	if panics.Catch(func() {
		cl := &client.Client{Credentials: credentials.NewFromPrincipalName(ticket.CName, ticket.CRealm)}
		var token spnego.KRB5Token
		if token, err = spnego.NewKRB5TokenAPREQ(cl, ticket.Ticket, s.key, []int{gssapi.ContextFlagInteg}, nil); err == nil {
			first, err = token.Marshal()
		}
	}) != nil || err != nil {
		return nil, nil, errors.New("the KDC issued a Kerberos ticket with an invalid session key; check the encryption types of the broker's principal")
	}
	return s, first, nil
}

// Challenge returns the answer to a message from the broker, or reports that the login is complete.
func (s *Session) Challenge(message []byte) (done bool, answer []byte, err error) {
	if s.answered {
		return true, nil, nil
	}
	if panics.Catch(func() { answer, err = s.selectLayer(message) }) != nil || err != nil {
		return false, nil, errors.New("cannot verify the broker's Kerberos response; check the broker's log and its GSSAPI settings")
	}
	s.answered = true
	s.confirm()
	return false, answer, nil
}

// selectLayer verifies the broker's signed offer of security layers, and selects none, as Kafka
// requires (RFC 4752, 3.1).
func (s *Session) selectLayer(message []byte) ([]byte, error) {
	const noSecurityLayer = 1
	var offer gssapi.WrapToken
	if err := offer.Unmarshal(message, true); err != nil {
		return nil, err
	}
	if valid, _ := offer.Verify(s.key, keyusage.GSSAPI_ACCEPTOR_SEAL); !valid || len(offer.Payload) != 4 || offer.Payload[0]&noSecurityLayer == 0 {
		return nil, errors.New("invalid offer of SASL security layers")
	}
	answer, err := gssapi.NewInitiatorWrapToken([]byte{noSecurityLayer, 0, 0, 0}, s.key)
	if err != nil {
		return nil, err
	}
	return answer.Marshal()
}
