package io.millrace.agent.disk;

import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** What a program makes of a stream. Its end is one only when the program has succeeded. */
final class ProgramOutput extends FilterInputStream {

    private final Process process;
    private final String name;

    ProgramOutput(InputStream input, String... command) throws IOException {
        this(
                command[0],
                new ProcessBuilder(command)
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start());
        Thread feeder = new Thread(() -> feed(input), "millrace-agent-" + name);
        feeder.setDaemon(true);
        feeder.start();
    }

    private ProgramOutput(String name, Process process) {
        super(new BufferedInputStream(process.getInputStream(), 64 * 1024));
        this.name = name;
        this.process = process;
    }

    private void feed(InputStream input) {
        try (OutputStream to = process.getOutputStream()) {
            input.transferTo(to);
        } catch (IOException e) {
            // the program has ended, or will miss the rest and say so
        }
    }

    @Override
    public int read() throws IOException {
        int read = super.read();
        return read < 0 ? end() : read;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        int read = super.read(into, offset, length);
        return read < 0 ? end() : read;
    }

    private int end() throws IOException {
        try {
            if (process.waitFor() != 0) {
                throw new IOException(name + " cannot read it");
            }
            return -1;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public void close() throws IOException {
        process.destroy();
        super.close();
    }
}
