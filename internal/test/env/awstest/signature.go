package awstest

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// computeSignature implements Signature Version 4 without the SDK, for the secret key "s3cret".
func computeSignature(date, scope string, canonicalRequest ...string) string {
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%s", date, scope, hashText(strings.Join(canonicalRequest, "\n")))
	key := []byte("AWS4s3cret")
	for _, part := range append(strings.Split(scope, "/"), text) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return fmt.Sprintf("%x", key)
}

func hashText(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// VerifyToken checks an RDS login token for a server's host:port, at the given time.
func VerifyToken(token, address, region, user string, now time.Time) error {
	host, rawQuery, _ := strings.Cut(token, "/?")
	query, err1 := url.ParseQuery(rawQuery)
	date, signature := query.Get("X-Amz-Date"), query.Get("X-Amz-Signature")
	signed, err2 := time.Parse("20060102T150405Z", date)
	seconds, err3 := strconv.Atoi(query.Get("X-Amz-Expires"))
	scope := signed.Format("20060102") + "/" + region + "/rds-db/aws4_request"
	query.Del("X-Amz-Signature")
	switch {
	case errors.Join(err1, err2, err3) != nil, query.Get("Action") != "connect":
		return errors.New("malformed token")
	case host != address:
		return errors.New("wrong host or port")
	case query.Get("DBUser") != user:
		return errors.New("wrong user")
	case !strings.HasSuffix(query.Get("X-Amz-Credential"), "/"+scope):
		return errors.New("wrong scope")
	case seconds > 900, now.Before(signed), now.Sub(signed).Seconds() > float64(seconds):
		return errors.New("expired token")
	case signature != computeSignature(date, scope, "GET", "/", strings.ReplaceAll(query.Encode(), "+", "%20"), "host:"+address+"\n", "host", hashText("")):
		return errors.New("wrong signature")
	}
	return nil
}
