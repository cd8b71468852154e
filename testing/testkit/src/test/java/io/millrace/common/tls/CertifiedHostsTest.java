package io.millrace.common.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.TestAuthority;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertifiedHostsTest {
    private static final TestAuthority AUTHORITY = new TestAuthority("authority");

    @ParameterizedTest
    @CsvSource(textBlock = """
            CN=billing,  ,                      n1,                           false
            CN=n1,       ,                      n1,                           true
            CN=n1,       billing.example.com,   n1,                           false
            CN=10.0.0.1, ,                      10.0.0.1,                     false
            CN=*,        ,                      n1,                           false
            CN=x,        N1.example.com,        n1.example.com.,              true
            CN=millrace, *.peers.millrace.svc,  millrace-0.peers.millrace.svc, true
            CN=millrace, *.millrace.svc,        millrace-0.peers.millrace.svc, false
            """)
    void namesAreMatchedAsClientsMatchThem(String subject, String name, String host, boolean covered) throws Exception {
        X509Certificate certificate =
                read(name == null ? AUTHORITY.certifySubject(subject) : AUTHORITY.certifySubject(subject, name));
        assertThat(CertifiedHosts.covers(certificate, host)).isEqualTo(covered);
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1, true", "127.0.0.2, false", "::1, false"})
    void anAddressMustBeListed(String host, boolean covered) throws Exception {
        assertThat(CertifiedHosts.covers(read(AUTHORITY.certify("n1", Instant.EPOCH)), host))
                .isEqualTo(covered);
    }

    private static X509Certificate read(TestAuthority.Certified certified) throws CertificateException {
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(
                        new ByteArrayInputStream(certified.certificate().getBytes(UTF_8)));
    }
}
