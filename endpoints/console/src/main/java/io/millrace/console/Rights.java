package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.auth.Callers;
import java.util.Map;

/** Which of a page's actions the viewer may take, by the names that the page's script has for them: the others have no buttons. */
record Rights(Viewer viewer) {

    private static final Map<String, String> ON_STREAM = Map.of(
            "remove", "AdminService/DeleteStream",
            "scale", "AdminService/UpdateShardCount",
            "mode", "AdminService/UpdateStreamMode",
            "retention", "AdminService/UpdateRetention",
            "split", "AdminService/SplitShard",
            "merge", "AdminService/MergeShards",
            "tag", "AdminService/TagStream",
            "untag", "AdminService/UntagStream",
            "read", "StreamService/GetShardIterator");

    private static final Map<String, String> ON_REMOVALS =
            Map.of("endGrace", "AdminService/EndRetentionGrace", "listErasures", "ErasureLedgerService/ListErasures");

    private static final Map<String, String> ON_TOPIC = Map.of(
            "configure", "TopicService/ConfigureTopic",
            "grow", "TopicService/GrowTopic",
            "partitioning", "TopicService/SetPartitioning");

    private static final Map<String, String> ON_RECORDS = Map.of("put", "StreamService/PutRecord");

    private static final Map<String, String> ON_DELIVERY = Map.of(
            "pause",
            "DeliveryService/PauseDelivery",
            "resume",
            "DeliveryService/ResumeDelivery",
            "listErrors",
            "DeliveryErrorService/ListErrors",
            "retry",
            "DeliveryService/StartDeliveryRetry");
    private static final String PUT_SCHEMA = "SchemaService/PutSchema";
    private static final String REGISTER_SCHEMA = "RegistryService/RegisterSchema";

    private static final Map<String, String> ON_FUNCTION =
            Map.of("pause", "FunctionService/PauseFunction", "resume", "FunctionService/ResumeFunction");

    private static final Map<String, String> ON_GROUP = Map.of(
            "reset",
            "GroupService/ResetGroupOffsets",
            "remove",
            "GroupService/DeleteGroup",
            "commit",
            "KafkaGroupService/CommitOffsets");

    private static final Map<String, String> ON_ACCESS = Map.of(
            "putPolicy", "AccessService/PutPolicy",
            "removePolicy", "AccessService/DeletePolicy",
            "createAcl", "AccessService/CreateAcls",
            "removeAcl", "AccessService/DeleteAcls",
            "simulate", "AccessService/SimulatePolicy");

    private static final String SETTINGS = "AdminService/UpdateStreamSettings";
    private static final String ALTER_PASSWORDS = "AccessService/AlterPasswords";
    private static final String PUT_IDENTITY = "AccessService/PutIdentity";

    /** Returns which parts of the cluster the viewer may list. */
    ObjectNode onOverview() {
        return may(
                Map.of(
                        "streams", "AdminService/ListStreams",
                        "groups", "GroupService/ListGroups",
                        "deliveries", "DeliveryService/ListDeliveries",
                        "functions", "FunctionService/ListFunctions",
                        "servers", "AdminService/ClusterStatus"),
                Json.object());
    }

    ObjectNode onStreams() {
        return Json.object()
                .put(
                        "create",
                        PublicCalls.maySome(viewer, "AdminService/CreateStream", name -> named("streamName", name)))
                .put(
                        "createTopic",
                        PublicCalls.maySome(viewer, "TopicService/CreateTopic", name -> named("name", name)))
                .put("list", PublicCalls.may(viewer, "AdminService/ListStreams", Json.object()))
                .put("listDeleted", PublicCalls.may(viewer, "OperationsService/ListDeletedStreams", Json.object()));
    }

    ObjectNode onDeletedStream(String name, String uid) {
        return may(
                Map.of("undelete", "OperationsService/UndeleteStream", "purge", "OperationsService/PurgeStream"),
                named("streamName", name).put("streamUid", uid));
    }

    /** Whether the viewer may give a hold up, or else restore it. */
    boolean onHold(String stream, String holder, boolean releases) {
        return PublicCalls.may(
                viewer,
                "AdminService/SetRetentionHold",
                named("streamName", stream).put("holder", holder).put("released", releases));
    }

    ObjectNode onStream(String name) {
        ObjectNode rights = may(ON_STREAM, named("streamName", name));
        rights.setAll(may(Map.of("encrypt", SETTINGS), named("streamName", name).put("encryptionKeyId", "any")));
        rights.setAll(may(
                Map.of("stopEncrypting", SETTINGS), named("streamName", name).put("encryptionKeyId", "")));
        rights.setAll(may(ON_REMOVALS, named("streamName", name)));
        rights.setAll(may(
                Map.of("lengthen", "AdminService/UpdateRetention"),
                named("streamName", name).put("direction", "INCREASE")));
        rights.setAll(may(ON_TOPIC, named("name", name)));
        return rights;
    }

    ObjectNode onRecords(String stream) {
        return may(ON_RECORDS, named("streamName", stream));
    }

    ObjectNode onDelivery(String name) {
        return may(ON_DELIVERY, named("name", name));
    }

    ObjectNode onSchemas() {
        return Json.object()
                .put("create", PublicCalls.maySome(viewer, PUT_SCHEMA, name -> named("name", name)))
                .put("register", PublicCalls.maySome(viewer, REGISTER_SCHEMA, name -> named("subject", name)));
    }

    ObjectNode onSubject(String name) {
        return may(
                Map.of(
                        "register",
                        REGISTER_SCHEMA,
                        "configure",
                        "RegistryService/UpdateRegistryConfig",
                        "remove",
                        "RegistryService/DeleteSubject"),
                named("subject", name));
    }

    ObjectNode onSchema(String name) {
        return may(Map.of("change", PUT_SCHEMA, "remove", "SchemaService/DeleteSchema"), named("name", name));
    }

    ObjectNode onFunction(String name) {
        return may(ON_FUNCTION, named("name", name));
    }

    boolean mayListGroups() {
        return PublicCalls.may(viewer, "GroupService/ListGroups", Json.object());
    }

    ObjectNode onGroup(String name) {
        return may(ON_GROUP, named("groupName", name));
    }

    ObjectNode onAccess() {
        return may(ON_ACCESS, Json.object())
                .put(
                        "createKey",
                        PublicCalls.maySome(viewer, "AccountService/CreateAccessKey", name -> named("user", name)))
                .put("createUser", PublicCalls.maySome(viewer, PUT_IDENTITY, name -> identity(Callers.USER + name)));
    }

    ObjectNode onKey(String id) {
        return may(Map.of("remove", "AccountService/DeleteAccessKey"), named("id", id));
    }

    ObjectNode onPassword(String user) {
        ObjectNode set = named("user", user);
        set.putArray("set").addObject();
        return Json.object()
                .put("set", PublicCalls.may(viewer, ALTER_PASSWORDS, set))
                .put(
                        "remove",
                        PublicCalls.may(
                                viewer, ALTER_PASSWORDS, named("user", user).put("removeAll", true)));
    }

    ObjectNode onIdentity(String name) {
        return Json.object()
                .put("change", PublicCalls.may(viewer, PUT_IDENTITY, identity(name)))
                .put("remove", PublicCalls.may(viewer, "AccessService/DeleteIdentity", named("name", name)));
    }

    private ObjectNode may(Map<String, String> calls, ObjectNode request) {
        ObjectNode may = Json.object();
        calls.forEach((action, call) -> may.put(action, PublicCalls.may(viewer, call, request)));
        return may;
    }

    private static ObjectNode named(String member, String name) {
        return Json.object().put(member, name);
    }

    private static ObjectNode identity(String name) {
        return Json.object().set("identity", named("name", name));
    }
}
