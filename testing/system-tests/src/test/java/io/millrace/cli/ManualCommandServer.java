package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.common.env.SystemEnvironment;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Runs commands of the manual in this JVM, because starting one for each of them takes minutes in total. The stand-in for
 * {@code millrace} sends only commands that need nothing of their own process: no input, no file, and no variable but the endpoint.
 *
 * <p>A request has the endpoint and the arguments, each followed by a zero byte. The response is a shell script that prints the
 * command's output and exits with its status.
 */
final class ManualCommandServer implements AutoCloseable {
    private final HttpServer server;

    ManualCommandServer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", ManualCommandServer::respond);
        server.start();
    }

    String url() {
        return "http://localhost:" + server.getAddress().getPort();
    }

    private static void respond(HttpExchange call) throws IOException {
        try (call) {
            String[] words = new String(call.getRequestBody().readAllBytes(), UTF_8).split("\0", -1);
            byte[] script = run(words[0], Arrays.copyOfRange(words, 1, words.length - 1))
                    .getBytes(UTF_8);
            call.sendResponseHeaders(200, script.length);
            call.getResponseBody().write(script);
        }
    }

    private static String run(String endpoint, String[] arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(
                InputStream.nullInputStream(),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8),
                TerminalTraits.NONE);
        try (SystemEnvironment environment = new SystemEnvironment()) {
            CommandContext context = new CommandContext(
                    terminal, environment, CommandContext.system(environment).connector());
            int status = MillraceCommand.commandLine(context, arguments)
                    .setDefaultValueProvider(argument -> argument instanceof OptionSpec option
                                    && option.longestName().equals("--endpoint")
                            ? endpoint
                            : null)
                    .execute(arguments);
            return print(out) + "\n" + print(err) + " >&2\nexit " + status;
        }
    }

    private static String print(ByteArrayOutputStream text) {
        return "printf %s '" + text.toString(UTF_8).replace("'", "'\\''") + "'";
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
