package awsauth

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"cdcd/textfile"
)

// loadWithOptionalProfile is like config.LoadDefaultConfig, but treats the environment's profile
// as AWS's Java library does. The profile may be missing, and it may be invalid if an earlier
// source provides the credentials.
func loadWithOptionalProfile(ctx context.Context, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	env, _ := config.NewEnvConfig() // LoadDefaultConfig reports the same error.
	var files pipes
	defer files.close()
	credentials, credentialsErr := files.decode(cmp.Or(env.SharedCredentialsFile, config.DefaultSharedCredentialsFilename()))
	settings, settingsErr := files.decode(cmp.Or(env.SharedConfigFile, config.DefaultSharedConfigFilename()))
	options = append(options, config.WithSharedCredentialsFiles([]string{credentials}), config.WithSharedConfigFiles([]string{settings}))
	var given config.LoadOptions
	cfg, err := config.LoadDefaultConfig(ctx, append(slices.Clip(options), func(o *config.LoadOptions) error { given = *o; return nil })...)
	if err == nil || given.SharedConfigProfile != "" {
		return cfg, err
	}
	if given.Credentials == nil && !env.Credentials.HasKeys() && env.WebIdentityTokenFilePath == "" {
		if missing, ok := errors.AsType[config.SharedConfigProfileNotExistError](err); !ok || missing.Profile != env.SharedConfigProfile {
			return cfg, err
		}
		if err := cmp.Or(credentialsErr, settingsErr); err != nil { // The SDK treats an unreadable file as empty.
			return cfg, err
		}
	}
	// The SDK has no option to ignore AWS_PROFILE, so it gets an empty profile of that name.
	empty, err := files.add(fmt.Appendf(nil, "[%s]\n", cmp.Or(env.SharedConfigProfile, "default")))
	if err != nil {
		return cfg, err
	}
	return config.LoadDefaultConfig(ctx, append(options, config.WithSharedConfigFiles([]string{}), config.WithSharedCredentialsFiles([]string{empty}))...)
}

// pipes passes contents to the SDK, which accepts only paths, without writing secrets to disk.
type pipes struct {
	readers []*os.File
	writers sync.WaitGroup
}

// decode returns a path with the named file's text as plain UTF-8. A missing file is no error.
func (p *pipes) decode(name string) (string, error) {
	raw, err := os.ReadFile(name)
	if text := textfile.Decode(raw); err == nil && !bytes.Equal(text, raw) {
		return p.add(text)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return name, err
}

// add returns a path from which content can be read once.
func (p *pipes) add(content []byte) (string, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return "", err
	}
	p.readers = append(p.readers, r)
	p.writers.Go(func() {
		_, _ = w.Write(content) // fails only if the SDK does not read the pipe
		_ = w.Close()
	})
	return fmt.Sprint("/dev/fd/", r.Fd()), nil
}

func (p *pipes) close() {
	for _, r := range p.readers {
		_ = r.Close()
	}
	p.writers.Wait()
}
