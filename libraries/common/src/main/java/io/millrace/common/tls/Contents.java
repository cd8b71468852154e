package io.millrace.common.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** What is in files of certificates and keys, in each form that the JDK can make something of. */
final class Contents {

    private Contents() {}

    /**
     * The private key of one file with the certificate of the other that speaks for it, wherever in the files they stand.
     *
     * @throws UnusableFileException when there is no such pair; names both files when each holds something, but not of the same
     */
    static CertifiedKey pair(Path certificate, Path privateKey) throws UnusableFileException {
        List<X509Certificate> certificates = certificates(certificate);
        boolean holdsKey = false;
        for (Block key : keys(privateKey)) {
            holdsKey |= key.isPem();
            for (X509Certificate own : certificates) {
                try {
                    CertifiedKey pair = new CertifiedKey(
                            PrivateKeys.read(key.der(), own.getPublicKey()), Chain.of(own, certificates));
                    holdsKey = true;
                    if (pair.fits()) {
                        return pair;
                    }
                } catch (GeneralSecurityException anotherKind) {
                    // Not a pair either.
                }
            }
        }
        throw new UnusableFileException(
                privateKey,
                holdsKey
                        ? "is not the private key of the certificate in " + certificate
                        : "holds no private key for the certificate in " + certificate
                                + ": none without a password was found" + otherFormats(privateKey, "-nocerts -nodes"));
    }

    /** All certificates of a file, at least one. */
    static List<X509Certificate> certificates(Path file) throws UnusableFileException {
        List<Block> blocks = blocks(file);
        List<X509Certificate> certificates = new ArrayList<>();
        for (Block block : blocks) {
            if (block.mayBeCertificates()) {
                certificates(file, block).forEach(found -> certificates.add((X509Certificate) found));
            }
        }
        if (certificates.isEmpty()) {
            throw new UnusableFileException(
                    file, "holds no certificate, but " + blocks.get(0).label());
        }
        return List.copyOf(certificates);
    }

    private static Collection<? extends Certificate> certificates(Path file, Block block) throws UnusableFileException {
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            InputStream der = new ByteArrayInputStream(block.der());
            // Behind a trusted certificate of OpenSSL stands what it is trusted for.
            Collection<? extends Certificate> found = block.label().equals(Block.TRUSTED_CERTIFICATE)
                    ? List.of(factory.generateCertificate(der))
                    : factory.generateCertificates(der);
            if (found.isEmpty()) {
                throw new CertificateException("it is empty");
            }
            return found;
        } catch (CertificateException e) {
            throw new UnusableFileException(
                    file,
                    block.isPem()
                            ? "is corrupt: the content after BEGIN " + block.label() + " is not valid: "
                                    + e.getMessage()
                            : "holds no certificates that can be read: none was found" + otherFormats(file, "-nokeys"),
                    e);
        }
    }

    private static List<Block> keys(Path file) throws UnusableFileException {
        List<Block> blocks = blocks(file);
        List<Block> keys = blocks.stream().filter(Block::mayBeKey).toList();
        if (!keys.isEmpty()) {
            return keys;
        }
        // Parameters of a curve may stand in front of its key.
        String label = blocks.get(blocks.size() - 1).label();
        String problem = switch (label) {
            case Block.ENCRYPTED_KEY ->
                "holds a private key with a password; convert it: openssl pkey -in %1$s -out %1$s.pem"
                        .formatted(argument(file));
            case Block.OPENSSH_KEY ->
                "holds a private key in OpenSSH format; convert it: ssh-keygen -p -m PKCS8 -f " + argument(file);
            default -> "holds no private key, but " + label;
        };
        throw new UnusableFileException(file, problem);
    }

    /** The advice for a file that is neither PEM nor the expected DER. */
    private static String otherFormats(Path file, String selection) {
        return " in PEM or DER format. If it is text, save it as UTF-8. If it is a Java key store, make a PKCS#12"
                + " store of it with keytool -importkeystore. If it is a PKCS#12 store, convert it:"
                + " openssl pkcs12 -in %1$s %2$s -out %1$s.pem".formatted(argument(file), selection);
    }

    private static String argument(Path file) {
        String name = file.toString();
        return name.matches("[\\w./:@%+,=-]+") ? name : "'" + name + "'";
    }

    private static List<Block> blocks(Path file) throws UnusableFileException {
        byte[] bytes;
        try {
            bytes = Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            throw new UnusableFileException(file, "does not exist", e);
        } catch (AccessDeniedException e) {
            throw new UnusableFileException(file, "cannot be read by this process: permission denied", e);
        } catch (IOException e) {
            throw new UnusableFileException(file, "cannot be read: " + e.getMessage(), e);
        }
        return Block.read(file, bytes);
    }
}
