package io.millrace.server.config;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Where master keys come from, and which streams are encrypted without being asked. */
public record EncryptionConfig(
        @Setting(
                doc =
                        "The service whose master keys wrap new data keys: `keyring`, `vault` or `aws-kms`. Existing data keys"
                                + " need the service that wrapped them until you [rotate](../operate/encryption.md#rotate-the-master-key) them.",
                fallback = "keyring")
        Service keyService,

        @Setting(
                doc =
                        "Passphrases of at least 16 characters each, from which master keys are derived. The first one wraps"
                                + " data keys, and all of them can unwrap. `security.sealing-keys` and `cluster.secret` follow at the"
                                + " end of this list, so it may be empty.",
                live = true)
        List<Secret> keyring,

        @Setting(
                doc = "The master key that `alias/aws/kinesis` stands for. In AWS KMS, a bare name is an alias.",
                fallback = "millrace")
        String defaultKey,

        @Setting(
                doc =
                        "If `true`, every new stream, topic and queue is encrypted, with the default key unless it names another.",
                fallback = "false",
                live = true)
        boolean encryptNewStreams,

        VaultConfig vault,
        AwsKmsConfig awsKms) {

    /** A kind of key service. */
    public enum Service {
        KEYRING,
        VAULT,
        AWS_KMS;

        public String settingValue() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    public EncryptionConfig {
        keyring = List.copyOf(keyring);
        Check.that(
                keyring.stream().allMatch(key -> key.value().length() >= ClusterConfig.SHORTEST_SECRET),
                "keyring",
                "has a passphrase of fewer than " + ClusterConfig.SHORTEST_SECRET + " characters; use a longer one");
        Check.that(!defaultKey.isBlank(), "default-key", "is empty; name a master key, such as millrace");
        Check.that(
                keyService != Service.VAULT || vault.isEnabled(),
                "key-service",
                "is vault, but encryption.vault.url is not set");
        Check.that(
                keyService != Service.AWS_KMS || awsKms.isEnabled(),
                "key-service",
                "is aws-kms, but encryption.aws-kms.region is not set");
    }

    /** Returns the first URL to which keys would travel in plain text over a network. */
    Optional<String> plainUrl() {
        return Stream.of(vault.url(), awsKms.endpoint())
                .filter(Urls::isPlainAndRemote)
                .findFirst();
    }
}
