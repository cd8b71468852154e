package io.millrace.client;

/**
 * Makes a delivery or function convert Avro, Protobuf and JSON Schema records to JSON, and says where their schemas are.
 *
 * @param registryUrl the URL of a registry with Confluent's REST API, or an empty string for the cluster's own registry
 * @param user the user or API key for that registry, or an empty string to send the password as a bearer token
 * @param password the password, or an empty string for none; descriptions show {@code ***}, and an update with that text keeps it
 * @param message the only Protobuf message that a delivery reads, or an empty string to derive it from the subject
 */
public record RecordDecoding(String registryUrl, String user, String password, String message) {

    /** Decodes with the schemas of the cluster's own registry. */
    public static final RecordDecoding BUILT_IN = new RecordDecoding("", "", "");

    /**
     * Creates an instance that names no Protobuf message.
     *
     * @param registryUrl the URL of a registry, or an empty string for the cluster's own
     * @param user the user or API key for that registry, or an empty string
     * @param password the password, or an empty string for none
     */
    public RecordDecoding(String registryUrl, String user, String password) {
        this(registryUrl, user, password, "");
    }

    /**
     * Chooses the Protobuf message that a delivery reads. Records with other messages go to its error output.
     *
     * @param name the name of the message, with or without its package
     * @return a copy with that message
     */
    public RecordDecoding withMessage(String name) {
        return new RecordDecoding(registryUrl, user, password, name);
    }

    /** Returns a string that omits the password, so that it is never logged. */
    @Override
    public String toString() {
        return (registryUrl.isEmpty() ? "the cluster's registry" : registryUrl)
                + (message.isEmpty() ? "" : ", message " + message);
    }
}
