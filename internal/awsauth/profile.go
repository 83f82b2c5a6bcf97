package awsauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
)

// loadWithOptionalProfile is like config.LoadDefaultConfig, but treats the environment's profile
// as AWS's Java library does. The profile may be missing, and it may be invalid if an earlier
// source provides the credentials.
func loadWithOptionalProfile(ctx context.Context, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	var given config.LoadOptions
	cfg, err := config.LoadDefaultConfig(ctx, append(slices.Clip(options), func(o *config.LoadOptions) error { given = *o; return nil })...)
	if err == nil || given.SharedConfigProfile != "" {
		return cfg, err
	}
	env, _ := config.NewEnvConfig() // LoadDefaultConfig reports the same error.
	if given.Credentials == nil && !env.Credentials.HasKeys() && env.WebIdentityTokenFilePath == "" {
		if missing, ok := errors.AsType[config.SharedConfigProfileNotExistError](err); !ok || missing.Profile != env.SharedConfigProfile {
			return cfg, err
		}
		if err := checkSharedFiles(env); err != nil {
			return cfg, err
		}
	}
	// The SDK has no option to ignore AWS_PROFILE, so it gets an empty profile of that name.
	// A pipe needs no writable directory.
	r, w, err := os.Pipe()
	if err != nil {
		return cfg, err
	}
	defer r.Close()
	_, _ = fmt.Fprintf(w, "[%.256s]\n", cmp.Or(env.SharedConfigProfile, "default")) // After a failure, the profile is still missing.
	_ = w.Close()
	return config.LoadDefaultConfig(ctx, append(options,
		config.WithSharedConfigFiles([]string{}), config.WithSharedCredentialsFiles([]string{fmt.Sprint("/dev/fd/", r.Fd())}))...)
}

// checkSharedFiles reports an unreadable file, which the SDK treats as empty.
func checkSharedFiles(env config.EnvConfig) error {
	for _, name := range []string{
		cmp.Or(env.SharedCredentialsFile, config.DefaultSharedCredentialsFilename()),
		cmp.Or(env.SharedConfigFile, config.DefaultSharedConfigFilename()),
	} {
		if _, err := os.ReadFile(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
