package io.millrace.testkit;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Fails a test or its class on {@link BackgroundFailures}. JUnit finds it as a service, so it applies to every test. */
public final class BackgroundFailureCheck
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    @Override
    public void beforeAll(ExtensionContext context) {
        NettyLeaks.listen();
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        NettyLeaks.listen();
    }

    @Override
    public void afterEach(ExtensionContext context) {
        BackgroundFailures.assertNone();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        BackgroundFailures.assertNone();
    }
}
