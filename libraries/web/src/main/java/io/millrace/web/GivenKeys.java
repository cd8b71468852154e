package io.millrace.web;

import io.netty.handler.ssl.util.SimpleKeyManagerFactory;
import java.security.KeyStore;
import javax.net.ssl.KeyManager;
import javax.net.ssl.ManagerFactoryParameters;

/** What the HTTP server wants to get its keys from, around those that there are. */
public final class GivenKeys extends SimpleKeyManagerFactory {

    private final KeyManager keys;

    public GivenKeys(KeyManager keys) {
        this.keys = keys;
    }

    @Override
    protected void engineInit(KeyStore store, char[] password) {}

    @Override
    protected void engineInit(ManagerFactoryParameters parameters) {}

    @Override
    protected KeyManager[] engineGetKeyManagers() {
        return new KeyManager[] {keys};
    }
}
