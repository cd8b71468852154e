package io.millrace.formats.key;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Longs;
import io.millrace.client.ReadRecord;
import io.millrace.client.RecordDetails;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.record.BinaryKeys;
import io.millrace.common.record.SequenceNumber;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.schema.SchemaType;
import io.millrace.testkit.GlueSample;
import io.millrace.testkit.SimulatedEnvironment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicKeysTest {

    private static final Optional<KeyNotation> ANY = Optional.empty();
    private static final Optional<KeyNotation> SCHEMA = Optional.of(KeyNotation.SCHEMA);
    private static final KeySample NO_SAMPLE = new KeySample(List.of());
    private static final TopicKeys.Version UNNAMED = new TopicKeys.Version(OptionalInt.empty(), OptionalInt.empty());
    private static final String ID = "{'name':'id','type':'long'}";

    /** Version N of the only subject has the ID N. */
    private final List<Registry.Entry> versions = new ArrayList<>();

    private final List<Integer> requestedIds = new ArrayList<>();

    private final Registry registry = new Registry() {
        @Override
        public Optional<Entry> byId(int id) {
            requestedIds.add(id);
            return versions.stream().filter(entry -> entry.id() == id).findFirst();
        }

        @Override
        public Optional<Entry> byGuid(UUID guid) {
            return byId((int) guid.getLeastSignificantBits());
        }

        @Override
        public Optional<Entry> version(String subject, int version) {
            return byId(version);
        }

        @Override
        public Optional<Entry> latest(String subject) {
            return byId(versions.size());
        }
    };

    private final TopicKeys keys =
            new TopicKeys(new RecordDecoder(registry, new SimulatedEnvironment(1).time()), registry, "orders-key");

    private void add(SchemaType type, String text) {
        versions.add(new Registry.Entry(versions.size() + 1, type, text.replace('\'', '"'), List.of()));
    }

    private void addAvro(String... fields) {
        add(SchemaType.AVRO, "{'type':'record','name':'Key','fields':[" + String.join(",", fields) + "]}");
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits.replace(" ", ""));
    }

    static ReadRecord record(byte[] key, byte @Nullable [] value) {
        BatchRecord stored = new BatchRecord(
                ByteBuffer.wrap(key), value == null ? null : ByteBuffer.wrap(value), RecordHeaders.NONE, 1);
        return new ReadRecord(
                "shardId-000000000000",
                new SequenceNumber(1, 0, 0),
                0,
                UTF_8.decode(BinaryKeys.partitionKey(ByteBuffer.wrap(key))).toString(),
                null,
                value == null ? new byte[0] : value,
                1,
                new RecordDetails(stored));
    }

    private static KeySample sample(byte[]... sampled) {
        return new KeySample(
                Stream.of(sampled).map(key -> record(key, new byte[1])).toList());
    }

    private KeyCensus census(String typed, Optional<KeyNotation> notation, byte[]... stored) {
        KeyCensus census = new KeyCensus(keys, List.of(typed), notation, List.of());
        Stream.of(stored).forEach(key -> census.add(record(key, new byte[1])));
        return census;
    }

    private GlueSample addGlue(String name) {
        GlueSample sample = GlueSample.named(name);
        add(SchemaType.valueOf(sample.type()), sample.schema());
        return sample.withId(versions.size());
    }

    @Test
    void aKeyInGluesFramingIsFoundByItsValue() {
        GlueSample seven = addGlue("key-7");
        GlueSample eight = GlueSample.named("key-8").withId(seven.versionId());

        KeyCensus census = census("{\"id\":7}", ANY, seven.plain(), seven.zlib(), eight.plain());

        assertThat(census.foundBytes()).containsExactly(ByteBuffer.wrap(seven.plain()), ByteBuffer.wrap(seven.zlib()));
        assertThat(census.otherBytes()).isEqualTo(census.foundBytes());
        assertThat(census.glue().undecoded()).isEmpty();
        assertThat(census.glue().foreignSchemas()).isEmpty();
        assertThat(keys.guess(record(seven.zlib(), null)))
                .contains(new TopicKeys.Printed("{\"id\":7,\"region\":\"eu\"}", KeyNotation.SCHEMA, OptionalInt.of(1)));
        assertThat(census("{\"id\":7}", ANY, eight.plain(), eight.zlib()).derivedBytes())
                .as("the bytes of aborted records")
                .containsAll(census.foundBytes());
        assertThatThrownBy(() -> keys.encode("{\"id\":7}", UNNAMED, sample(seven.plain())))
                .hasMessageContaining("would not replace its records");
    }

    @Test
    void gluesProtobufKeysAreToldApartByTheirMessage() {
        GlueSample order = addGlue("protobuf-key");
        GlueSample account = GlueSample.named("protobuf-account").withId(order.versionId());

        assertThat(census("{\"id\":7}", SCHEMA, order.zlib()).derivedBytes())
                .filteredOn(key -> key.get(0) != 0)
                .containsExactly(ByteBuffer.wrap(order.zlib()));
        assertThatThrownBy(census("{\"id\":7}", SCHEMA, order.zlib(), account.plain())::otherBytes)
                .hasMessageContainingAll("fits several messages", "shop.Account is", "shop.OrderKey is");
    }

    @Test
    void aGlueKeyThatCannotBeDecodedIsReportedUnlessBytesAreSought() {
        GlueSample unknown = GlueSample.named("key-7");
        byte[] hash = hex("ab".repeat(32));
        String typedHash = "0x" + "ab".repeat(32);

        assertThat(census("7", ANY, unknown.plain(), hash).glue().undecoded()).contains(unknown.versionId());
        assertThat(census("7", SCHEMA, unknown.zlib()).glue().undecoded()).isPresent();
        assertThat(census(typedHash, ANY, unknown.plain()).glue().undecoded()).isPresent();
        assertThat(census(typedHash, ANY, unknown.plain(), hash).glue().undecoded())
                .isEmpty();
        assertThat(census("7", Optional.of(KeyNotation.TEXT), unknown.plain())
                        .glue()
                        .undecoded())
                .isEmpty();
    }

    @Test
    void binaryKeysThatBeginLikeGluesAreErasedWithoutTheRegistry() {
        String key = "0300" + "00".repeat(19);

        KeyCensus census = census("0x" + key + "07", ANY, hex(key + "07"), hex(key + "08"));

        assertThat(census.matches()).isOne();
        assertThat(census.glue().undecoded()).isEmpty();
        assertThat(requestedIds).isEmpty();
    }

    private List<byte[]> allEncodings(String typed) {
        return census(typed, SCHEMA).derivedBytes().stream()
                .map(ByteBuffer::array)
                .toList();
    }

    /** The stream has another key in each version. */
    private Set<Integer> versionsWithout(String typed) {
        return census(
                        typed,
                        SCHEMA,
                        versions.stream()
                                .map(entry -> hex("00 0000000" + entry.id()
                                        + (entry.type() == SchemaType.AVRO ? "02" : "000801")))
                                .toArray(byte[][]::new))
                .versionsWithout();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            c7         | `c7        `
            c7         | `"c7"`
            `{"id":7}` | `{"id": 7}`
            `{"id":7}` | `{"schema":{"type":"struct"},"payload":{"id":7}}`
            `{"a":1,"b":2}` | `{"b":2.0,"a":1}`
            7          | Struct{id=7}
            7          | 007
            1,234      | 1234
            7.0        | 7
            7          | `{"id":7,"region":"eu"}`
            `{"id":7}` | `{"id":7,"region":"eu"}`
            Ann@Example.com | ann@example.com
            {6F9619FF-8B86-D011-B42D-00C04FC964FF} | 6f9619ff-8b86-d011-b42d-00c04fc964ff
            1234567890123450000 | 1234567890123456789
            é          | é
            """)
    void anotherSpellingIsSimilarAndNotSelected(String typed, String stored) {
        KeyCensus census =
                census(typed, ANY, stored.getBytes(UTF_8), "c70".getBytes(UTF_8), "{\"id\":8}".getBytes(UTF_8));

        assertThat(census.matches()).isZero();
        assertThat(census.similar()).singleElement().satisfies(similar -> {
            assertThat(similar.differsInCase()).isFalse();
            assertThat(matches(similar.key().text(), Optional.of(similar.key().notation()), stored.getBytes(UTF_8)))
                    .isTrue();
        });
    }

    @Test
    void textPaddedWithZerosIsSimilarButAnIntegerWithTheCodeOfADigitIsNot() {
        assertThat(census("7", ANY, hex("00000037"), hex("37 0000")).similar())
                .extracting(similar -> similar.key().text())
                .containsExactly("0x370000");
    }

    @Test
    void aBinaryUuidIsSimilarToItsText() {
        assertThat(census("6f9619ff-8b86-d011-b42d-00c04fc964ff", ANY, hex("6f9619ff8b86d011b42d00c04fc964ff"))
                        .similar())
                .hasSize(1);
    }

    @Test
    void aFieldIsSimilarToItsKeyUnlessItIsAWholeKeyOfTheSubject() {
        addAvro(ID, "{'name':'region','type':'string','default':'eu'}");
        byte[] key = hex("00 00000001 0e 04 7573");

        assertThat(census("7", ANY, key).similar()).hasSize(1);
        assertThat(census("{\"id\":7}", ANY, key).similar()).isEmpty();
    }

    @Test
    void anIntegerIsAmbiguousIfItsBytesAreAlsoAnotherKey() {
        add(SchemaType.AVRO, "'string'");
        byte[] text = "1111".getBytes(UTF_8);
        byte[] avro = hex("00 00000001 04 6337");

        assertThat(census("825307441", ANY, text).ambiguous().map(it -> it.key().text()))
                .contains("1111");
        assertThat(census("17064759", ANY, avro).ambiguous().map(it -> it.key().text()))
                .contains("\"c7\"");
        assertThat(List.of(
                        census("825307441", Optional.of(KeyNotation.INT), text),
                        census("1111", ANY, text),
                        census("c7", ANY, avro),
                        census("7", ANY, hex("00000007"), Longs.toByteArray(7))))
                .allMatch(census -> census.matches() > 0 && census.ambiguous().isEmpty());
    }

    private boolean matches(String typed, Optional<KeyNotation> notation, byte[] key) {
        return keys.matcher(List.of(typed), notation).matches(record(key, new byte[1]));
    }

    @Test
    void whateverIsPrintedReadsBackAndFindsOnlyItsKey() {
        Random random = new Random(7);
        for (int i = 0; i < 2000; i++) {
            byte[] key = new byte[1 + random.nextInt(9)];
            random.nextBytes(key);
            for (int at = 0; at < key.length; at++) {
                key[at] = (byte) (i % 2 == 0 ? key[at] : key[at] & 0x7f);
            }
            byte[] other = key.clone();
            other[0] ^= 1;
            for (KeyNotation wanted : KeyNotation.values()) {
                TopicKeys.Printed printed = keys.print(key, List.of(), wanted);
                assertThat(printed.text().chars()).noneMatch(Character::isISOControl);
                assertThat(TopicKeys.bytes(printed.text(), printed.notation())).isEqualTo(key);
                assertThat(matches(printed.text(), Optional.of(printed.notation()), key))
                        .isTrue();
                assertThat(matches(printed.text(), Optional.of(printed.notation()), other))
                        .isFalse();
                if (wanted != KeyNotation.BASE64) {
                    assertThat(matches(printed.text(), ANY, key))
                            .as(printed.toString())
                            .isTrue();
                }
            }
        }
    }

    @Test
    void aKeyWithoutANotationDoesNotFindOthersThatMerelyLookAlike() {
        assertThat(matches("007", ANY, hex("00000007"))).isFalse();
        assertThat(matches("YWJj", ANY, "abc".getBytes(UTF_8))).isFalse();
        assertThat(matches("123456", ANY, hex("d76df8e7"))).isFalse();
        assertThat(matches("AAAABw==", ANY, hex("00000007"))).isTrue();
        assertThat(matches("7", Optional.of(KeyNotation.TEXT), hex("00000007"))).isFalse();
    }

    @Test
    void aKeyIsTheSameInEachVersionIfNewMembersHaveTheirDefaults() {
        addAvro(ID);
        addAvro(ID, "{'name':'region','type':'string','default':'eu'}");
        byte[] first = hex("00 00000001 0e");
        byte[] second = hex("00 00000002 0e 04 6575");
        byte[] other = hex("00 00000002 0e 04 7573");

        for (String typed : List.of("{\"id\":7}", " { \"region\": \"eu\", \"id\": 7.0 }")) {
            assertThat(allEncodings(typed)).containsExactly(second, first);
            assertThat(List.of(first, second)).allMatch(key -> matches(typed, ANY, key) && matches(typed, SCHEMA, key));
            assertThat(matches(typed, SCHEMA, other)).isFalse();
        }
        assertThat(allEncodings("{\"id\":7,\"region\":\"us\"}")).containsExactly(other);
    }

    @Test
    void aVersionThatWouldChangeTheKeyIsLeftOut() {
        addAvro(ID);
        addAvro("{'name':'id','type':'string'}");

        assertThat(allEncodings("{\"id\":\"007\"}")).containsExactly(hex("00 00000002 06 303037"));
    }

    @Test
    void aKeyIsTheSameAfterAProtobufFieldWasRenamed() {
        add(SchemaType.PROTOBUF, "syntax = 'proto3'; message Key { int64 id = 1; }");
        add(SchemaType.PROTOBUF, "syntax = 'proto3'; message Key { int64 customer = 1; int32 shop = 2; }");

        for (String typed : List.of("{\"id\":7}", "{\"customer\":7}")) {
            assertThat(allEncodings(typed)).containsExactly(hex("00 00000002 00 0807"), hex("00 00000001 00 0807"));
            assertThat(versionsWithout(typed)).isEmpty();
        }
        assertThat(versionsWithout("{\"customer\":7,\"shop\":1}")).containsExactly(1);
    }

    @Test
    void anAvroFieldIsRenamedOnlyByAnAlias() {
        addAvro(ID);
        addAvro("{'name':'customer','type':'long','aliases':['id']}");
        addAvro("{'name':'order','type':'long'}");

        assertThat(allEncodings("{\"customer\":7}")).containsExactly(hex("00 00000002 0e"), hex("00 00000001 0e"));
        assertThat(versionsWithout("{\"customer\":7}")).containsExactly(3);
    }

    @Test
    void longsDoNotAskForASchemaEach() {
        addAvro(ID);
        KeyMatcher matcher = keys.matcher(List.of("{\"id\":-8193}"), ANY);

        for (long number = 1; number <= 100; number++) {
            byte[] key = Longs.toByteArray(number << 32);
            assertThat(matcher.matches(record(key, new byte[1]))).isFalse();
            assertThat(keys.print(key, List.of(), KeyNotation.SCHEMA).notation())
                    .isEqualTo(KeyNotation.HEX);
        }

        assertThat(requestedIds).filteredOn(id -> id >= 256).containsExactly(256);
        assertThat(matcher.matches(record(hex("00 00000001 818001"), new byte[1])))
                .isTrue();
    }

    @Test
    void aKeyLooksBinaryUnlessTheTopicHasSuchText() {
        byte[] word = "ann".getBytes(UTF_8);

        assertThat(doubt("0x626f620d", ANY, word)).contains(KeyNotation.HEX);
        assertThat(doubt("0x626f62", ANY, word)).isEmpty();
        assertThat(doubt("0x626f620d", ANY, "0xffee".getBytes(UTF_8))).isEmpty();
    }

    @Test
    void writingNeedsAVersionIfSeveralCanExpressTheKey() {
        addAvro(ID);
        addAvro(ID, "{'name':'region','type':'string','default':'eu'}");
        OptionalInt none = OptionalInt.empty();

        assertThatThrownBy(() -> keys.encode("{\"id\":7}", UNNAMED, NO_SAMPLE))
                .hasMessageContaining("1 (schema ID 1), 2 (schema ID 2)");
        assertThatThrownBy(() -> keys.encode("{\"id\":7}", new TopicKeys.Version(OptionalInt.of(3), none), NO_SAMPLE))
                .hasMessageContaining("choose the key version");
        assertThat(keys.encode("{\"id\":7}", new TopicKeys.Version(OptionalInt.of(1), OptionalInt.of(2)), NO_SAMPLE))
                .isEqualTo(hex("00 00000001 0e"));
        assertThat(keys.encode("{\"id\":7}", new TopicKeys.Version(none, OptionalInt.of(2)), NO_SAMPLE))
                .isEqualTo(hex("00 00000002 0e 04 6575"));
        assertThatThrownBy(() -> allEncodings("{\"ID\":7}")).hasMessageContaining("has no field 'ID'");
    }

    @Test
    void aProtobufKeyIsWrittenAsTheMessageOfTheSampledKeys() {
        add(
                SchemaType.PROTOBUF,
                "syntax = 'proto3'; message Order { int64 id = 1; string item = 2; } message Key { int64 id = 1; }");

        assertThat(keys.encode("{\"id\":7}", UNNAMED, sample(hex("00 00000001 0202 0809"))))
                .isEqualTo(hex("00 00000001 0202 0807"));
        assertThatThrownBy(() -> keys.encode(
                        "{\"id\":7}", UNNAMED, sample(hex("00 00000001 0202 0809"), hex("00 00000001 00 0809"))))
                .hasMessageContaining("Key is 0x000000000102020807, Order is 0x0000000001000807");
    }

    @Test
    void keysThatAProducerEncodesDifferentlyAreFoundButNotWritten() {
        add(SchemaType.JSON, "{'type':'object','properties':{'id':{'type':'integer'}}}");
        byte[] spaced = "\0\0\0\0\1{\"id\": 7}".getBytes(UTF_8);

        assertThat(matches("{\"id\":7}", SCHEMA, spaced)).isTrue();
        assertThatThrownBy(() -> keys.encode("{\"id\":7}", UNNAMED, sample(spaced)))
                .hasMessageContaining("key format hex");
    }

    @Test
    void aStringKeyNeedsNoQuotes() {
        add(SchemaType.AVRO, "'string'");
        byte[] key = hex("00 00000001 06 616e6e");

        assertThat(keys.print(key, List.of(), KeyNotation.SCHEMA).text()).isEqualTo("\"ann\"");
        assertThat(List.of("ann", "\"ann\"")).allMatch(typed -> matches(typed, ANY, key));
    }

    @Test
    void aSampleCastsDoubtOnAKeyInTheWrongNotation() {
        addAvro(ID);
        byte[] text = "ann".getBytes(UTF_8);
        byte[] integer = hex("00000009");

        assertThat(doubt("bea", ANY, integer)).contains(KeyNotation.INT);
        assertThat(doubt("7", ANY, text, integer)).contains(KeyNotation.INT);
        assertThat(doubt("{\"id\":7}", ANY, text, hex("00 00000001 0e"))).contains(KeyNotation.SCHEMA);
        assertThat(doubt("0x00000007", ANY, integer)).contains(KeyNotation.HEX);
        assertThat(doubt("7", Optional.of(KeyNotation.LONG), integer)).contains(KeyNotation.INT);
        assertThat(doubt("bea", ANY, text, integer)).isEmpty();
        assertThat(doubt("7", ANY, text)).isEmpty();
        assertThat(doubt("7", Optional.of(KeyNotation.INT), integer)).isEmpty();
        assertThat(doubt("7", Optional.of(KeyNotation.TEXT), integer)).isEmpty();
    }

    private Optional<KeyNotation> doubt(String typed, Optional<KeyNotation> chosen, byte[]... sampled) {
        return keys.doubt(typed, chosen, () -> sample(sampled)).map(TopicKeys.Doubt::notation);
    }
}
