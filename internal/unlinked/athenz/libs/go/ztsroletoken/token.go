// Package ztsroletoken replaces a dependency of the Pulsar client that cdcd never calls. See
// "Libraries" in docs/architecture.md.
package ztsroletoken

import (
	"time"

	"github.com/AthenZ/athenz/libs/go/zmssvctoken"
)

// RoleTokenOptions has the fields that the client sets.
type RoleTokenOptions struct {
	BaseZTSURL, ProxyURL, AuthHeader       string
	MinExpire, MaxExpire, PrefetchInterval time.Duration
	CACert                                 []byte
}

// RoleToken fails every operation.
type RoleToken struct{}

// NewRoleToken ignores its arguments.
func NewRoleToken(zmssvctoken.Token, string, RoleTokenOptions) RoleToken { return RoleToken{} }

// NewRoleTokenFromCert ignores its arguments.
func NewRoleTokenFromCert(string, string, string, RoleTokenOptions) RoleToken { return RoleToken{} }

// RoleTokenValue returns an error.
func (RoleToken) RoleTokenValue() (string, error) { return "", zmssvctoken.ErrUnlinked }

// StartPrefetcher returns an error.
func (RoleToken) StartPrefetcher() error { return zmssvctoken.ErrUnlinked }

// StopPrefetcher returns an error.
func (RoleToken) StopPrefetcher() error { return zmssvctoken.ErrUnlinked }
