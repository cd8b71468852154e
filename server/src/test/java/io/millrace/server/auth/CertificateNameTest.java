package io.millrace.server.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.access.acl.PrincipalRules;
import io.millrace.proto.api.v1.Caller;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.TestAuthority;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CertificateNameTest {
    private static final TestAuthority AUTHORITY = new TestAuthority("authority");
    private static final String RULES = "RULE:^CN=(.*?),OU=apps$/$1/L, RULE:^CN=(.*?),O=(.{1,9})$/$1@$2/";

    @Test
    void theFirstMatchingRuleNamesAUser() throws Exception {
        assertThat(holder("CN=Shop,OU=apps", RULES).getPrincipal()).isEqualTo("user/shop");
        assertThat(holder("CN=Shop,O=acme", RULES).getPrincipal()).isEqualTo("user/Shop@acme");
        assertThat(holder("CN=shop,OU=test", RULES + ",DEFAULT"))
                .returns("certificate/shop", Caller::getPrincipal)
                .returns(true, Caller::getExactSubject);
        assertThat(holder("CN=shop,OU=test", ""))
                .returns("CN=shop,OU=test", Caller::getCertificateSubject)
                .returns(false, Caller::getExactSubject);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CN=Kafka/Admin,OU=apps", "CN=group/ops,OU=apps", "CN=*,OU=apps", "CN=shop,OU=test"})
    void aCertificateWithoutAnOrdinaryNameIsRejected(String subject) {
        assertThatThrownBy(() -> holder(subject, RULES))
                .hasMessageContainingAll("tls.principal-mapping-rules", subject);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RULE:a/b", "RULE:(/b/", "RULE:(a)/$2/", "default"})
    void anInvalidRuleIsNamed(String rule) {
        assertThatThrownBy(() -> ConfigLoader.of(Map.of("tls.principal-mapping-rules", rule)))
                .hasMessageContainingAll("tls.principal-mapping-rules", rule);
    }

    static Caller holder(String subject, String rules) throws CertificateException {
        byte[] pem = AUTHORITY.certifySubject(subject).certificate().getBytes(UTF_8);
        var certificate = (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(pem));
        return CertificateName.holder(certificate, PrincipalRules.parse(rules)).orElseThrow();
    }
}
