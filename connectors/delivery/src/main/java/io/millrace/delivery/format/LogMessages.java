package io.millrace.delivery.format;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Extracts the messages from the decompressed records of a CloudWatch Logs subscription. */
final class LogMessages {

    private LogMessages() {}

    /** Returns each message as a line. A control message, which only tests the destination, has none. */
    static List<byte[]> of(byte[] data) throws UnprocessableException {
        Expansion messages = new Expansion();
        try (JsonParser parser = RecordFormat.DOCUMENTS.createParser(RecordFormat.text(data))) {
            require(parser.nextToken() != null, "it is empty");
            // Concatenated gzip files decompress to several documents.
            do {
                messages.addAll(document(parser));
            } while (parser.nextToken() != null);
        } catch (CharacterCodingException e) {
            throw new UnprocessableException("the payload is not UTF-8");
        } catch (JsonProcessingException e) {
            throw new UnprocessableException("the payload is not JSON: " + e.getOriginalMessage());
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
        return messages.parts();
    }

    private static List<byte[]> document(JsonParser parser) throws IOException, UnprocessableException {
        require(parser.currentToken() == JsonToken.START_OBJECT, "it is not a JSON object");
        Expansion messages = new Expansion();
        String type = "";
        boolean hasEvents = false;
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            JsonToken value = parser.nextToken();
            if (name.equals("logEvents") && value == JsonToken.START_ARRAY) {
                hasEvents = true;
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    messages.add(message(parser));
                }
            } else {
                type = name.equals("messageType") ? parser.getText() : type;
                parser.skipChildren();
            }
        }
        if (type.equals("CONTROL_MESSAGE")) {
            return List.of();
        }
        require(type.equals("DATA_MESSAGE"), "its messageType is neither DATA_MESSAGE nor CONTROL_MESSAGE");
        require(hasEvents, "it has no array logEvents");
        return messages.parts();
    }

    private static byte[] message(JsonParser parser) throws IOException, UnprocessableException {
        require(parser.currentToken() == JsonToken.START_OBJECT, "a log event is not a JSON object");
        String line = "";
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            boolean isMessage = parser.currentName().equals("message");
            if (parser.nextToken() == JsonToken.VALUE_STRING && isMessage) {
                String text = parser.getText();
                line = text.endsWith("\n") ? text : text + "\n";
            }
            parser.skipChildren();
        }
        require(!line.isEmpty(), "a log event has no text in its member 'message'");
        return line.getBytes(StandardCharsets.UTF_8);
    }

    private static void require(boolean condition, String problem) throws UnprocessableException {
        if (!condition) {
            throw new UnprocessableException("the payload is not a CloudWatch Logs record: " + problem);
        }
    }
}
