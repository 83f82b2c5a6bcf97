package relogin

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
)

var errRefused = errors.New("refused")

// account is a server with a secret store.
type account struct {
	*Keeper[string]

	t                *testing.T
	stored, accepted string
	storeErr         error
	logins, reloads  int
}

func newAccount(t *testing.T) *account {
	t.Helper()
	a := &account{t: t, stored: "old", accepted: "old"}
	a.Keeper = New(func() (string, error) { a.reloads++; return a.stored, a.storeErr }, func(a, b string) bool { return a == b })
	return a
}

func (a *account) logIn(server string) error {
	for range 2 {
		password, err := a.Prepare(a.t.Context(), server, "old")
		if err != nil {
			return err
		}
		a.logins++
		if password == a.accepted {
			return nil
		}
		if !a.Refused(a.t.Context(), server, password, errRefused) {
			break
		}
	}
	return errRefused
}

// retry logs in every second, and returns the time until the first success, or limit.
func (a *account) retry(limit time.Duration) (took time.Duration) {
	for ; took < limit && a.logIn("a") != nil; took += time.Second {
		virtual.Sleep(time.Second)
	}
	return took
}

func TestKeeper_HidesRotation(t *testing.T) {
	a := newAccount(t)
	if err := a.logIn("a"); err != nil || a.reloads != 0 {
		t.Errorf("got %v after %d reloads", err, a.reloads)
	}
	a.stored, a.accepted = "new", "new"
	if err := errors.Join(a.logIn("a"), a.logIn("a")); err != nil || a.reloads != 1 || a.logins != 4 {
		t.Errorf("got %v after %d reloads and %d logins", err, a.reloads, a.logins)
	}
}

func TestKeeper_BacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.accepted = "new"
		a.retry(10 * time.Minute)
		if a.logins > 20 || a.reloads > 100 {
			t.Errorf("%d logins and %d reloads in ten minutes", a.logins, a.reloads)
		}
		if before := a.logins; a.logIn("b") == nil || a.logins != before+1 {
			t.Error("another server's refusal has delayed a login")
		}
		a.stored = "new"
		if took := a.retry(time.Hour); took > maxReloadDelay {
			t.Errorf("a new password was used after %v", took)
		}
		a.accepted = "locked"
		a.retry(10 * time.Minute)
		a.accepted = "new"
		if took := a.retry(time.Hour); took > maxDelay {
			t.Errorf("an unlocked account was used after %v", took)
		}
	})
}

func TestKeeper_ReportsFailedReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.accepted, a.stored, a.storeErr = "new", "", errors.New("vault is sealed")
		_ = a.logIn("a")
		if err := a.logIn("a"); !errors.Is(err, errRefused) || !strings.Contains(err.Error(), "vault is sealed") || a.Current("old") != "old" {
			t.Errorf("got %v with the password %q", err, a.Current("old"))
		}
	})
}
