package io.millrace.cli.input;

import io.millrace.common.net.Endpoint;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads where a server's gRPC API is. */
public class EndpointConverter implements ITypeConverter<Endpoint> {

    private final int usualPort;

    EndpointConverter() {
        this(Endpoint.GRPC_PORT);
    }

    private EndpointConverter(int usualPort) {
        this.usualPort = usualPort;
    }

    @Override
    public Endpoint convert(String text) {
        try {
            return Endpoint.parse(text, usualPort);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /** Reads where a server's health pages are. */
    public static final class OfHealthPages extends EndpointConverter {

        OfHealthPages() {
            super(Endpoint.ADMIN_PORT);
        }
    }
}
