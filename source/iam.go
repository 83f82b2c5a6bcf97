package source

import (
	"context"
	"fmt"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/base/redact"
	"cdcd/internal/problem"
)

// TokenFunc returns a function that signs a new IAM token for c.Host on each call. It returns nil
// if logins use the password.
func (c Config) TokenFunc() func(context.Context) (string, error) {
	if c.IAM == nil {
		return nil
	}
	return func(ctx context.Context) (string, error) {
		token, err := c.IAM.SignToken(ctx, c.Host, c.Port, c.User)
		if err != nil {
			return "", problem.Errorf("source.iam", "cannot create an IAM token: %w", err)
		}
		return token, nil
	}
}

// withToken returns the settings for one login. With IAM, the password is a new token and TLS is
// mandatory. A failure is an ErrAccess, so that callers retry it and do not consider the server
// unreachable.
func (c Config) withToken(ctx context.Context) (Config, error) {
	if c.IAM == nil {
		return c, nil
	}
	token, err := c.TokenFunc()(ctx)
	if ctx.Err() != nil {
		return c, fmt.Errorf("wait for AWS credentials: %w", context.Cause(ctx))
	}
	if err != nil {
		return c, fmt.Errorf("%w: %w", ErrAccess, err)
	}
	c.Password, c.TLS.Mode = redact.NewSecret(token), max(c.TLS.Mode, TLSRequired)
	return c, nil
}

// explainLoginError is like explainDialError, but replaces the fixes that do not apply to IAM.
func (c Config) explainLoginError(err error) error {
	switch {
	case c.IAM != nil && HasCode(err, mysql.ER_ACCESS_DENIED_ERROR):
		return problem.Errorf("source.iam", "%w: the server rejected the IAM token; "+
			"check the account's AWSAuthenticationPlugin, the policy's rds-db:connect, the RDS endpoint, the region and the clock: %w", ErrAccess, rootCause(err))
	case c.IAM != nil && offersNoTLS(err):
		return fmt.Errorf("%w: the server does not offer TLS, which IAM authentication requires; enable TLS on the server", ErrTLS)
	case HasCode(err, mysql.ER_USER_LIMIT_REACHED, mysql.ER_TOO_MANY_USER_CONNECTIONS):
		return fmt.Errorf("%w; allow at least three connections for each connector", explainDialError(err))
	}
	return explainDialError(err)
}
