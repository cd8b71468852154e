package io.millrace.delivery.sink;

import io.millrace.delivery.format.ObjectBytes;
import java.util.List;

/** One bucket. An object is there whole or not at all, and writing it again replaces it. Any thread; calls wait for the store. */
public interface Sink {

    /**
     * What a store is told of an object beside its name; those that are not Amazon's are not told.
     *
     * @param bucketOwner account that must own the bucket; empty: any
     * @param storageClass class of the object; empty: the store's default
     */
    record Traits(String bucketOwner, String storageClass) {

        public static final Traits NONE = new Traits("", "");
    }

    /**
     * Writes an object.
     *
     * @throws SinkException when it is not known to be there
     */
    void write(String key, ObjectBytes contents, Traits traits);

    /**
     * Whether there is an object of that name.
     *
     * @throws SinkException when that cannot be told
     */
    boolean exists(String key);

    /**
     * Names of objects, in order.
     *
     * @param beginning of all of them
     * @param after the one before; empty: from the first
     * @param most fewer: there are no more
     * @throws SinkException when the store does not tell
     */
    List<String> list(String beginning, String after, int most);

    /**
     * What an object has.
     *
     * @throws SinkException when it is not there, or cannot be read
     */
    ObjectBytes read(String key);

    /**
     * Deletes an object if it is there.
     *
     * @throws SinkException when it may still be there
     */
    void delete(String key);

    /**
     * Gives back what an interrupted write of the object has left. What cannot be given back costs room and does no other harm, so that is logged
     * and no failure.
     */
    void discardInterrupted(String key);

    /** The same for all names that may lead to one object here, as {@code a/b} and {@code a//b} do in any store that keeps files. */
    default String identity(String key) {
        return key.replaceAll("/+", "/");
    }

    /** Whether something in the store may be in the way of a valid name, such as a file where its folder would be. */
    default boolean mayBeBlocked(String key) {
        return false;
    }
}
