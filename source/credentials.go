package source

import (
	"context"
	"errors"

	"cdcd/internal/base/redact"
	"cdcd/internal/cloud/awsauth"
)

// Credentials holds the settings of a login that can be rotated.
type Credentials struct {
	user     string
	password redact.Secret
	iam      *awsauth.RDS
}

// Equal reports whether a server would treat both alike.
func (c Credentials) Equal(other Credentials) bool {
	return c.user == other.user && c.password.Reveal() == other.password.Reveal() && c.iam.Equal(other.iam)
}

// Credentials returns the configured credentials.
func (c Config) Credentials() Credentials { return Credentials{c.User, c.Password, c.IAM} }

func (c Config) withCredentials(with Credentials) Config {
	c.User, c.Password, c.IAM = with.user, with.password, with.iam
	return c
}

// AccountFunc returns the function for [binlog.Config.Account].
func (c Config) AccountFunc() func() (user, password string) {
	if c.Keeper == nil {
		return nil
	}
	return func() (user, password string) {
		current := c.Keeper.Current(c.Credentials())
		return current.user, current.password.Reveal()
	}
}

// logInWithKeeper calls logIn with the newest credentials, and once more if they are refused and replaced.
func (c Config) logInWithKeeper(ctx context.Context, logIn func(Config) (*Server, error)) (s *Server, err error) {
	for range 2 {
		credentials, delayed := c.Keeper.Prepare(ctx, c.Address(), c.Credentials())
		if delayed != nil {
			return nil, delayed
		}
		s, err = logIn(c.withCredentials(credentials))
		if !errors.Is(err, ErrAccess) || !c.Keeper.Refused(ctx, c.Address(), credentials, err) {
			break
		}
	}
	return s, err
}
