package io.millrace.node.rig;

import java.util.SplittableRandom;
import java.util.function.Predicate;

/** Decides what of the unsynced data has reached the disk when the power fails. */
public interface Survival {

    Survival NOTHING = of(part -> false);
    Survival EVERYTHING = of(part -> true);

    /** Returns whether a directory keeps one of the changes since its last sync, which are numbered from 0. */
    boolean keeps(String directory, int change, int changes);

    /** Returns how many of the bytes since its last sync a file keeps. */
    int keptBytes(String file, int unsynced);

    /** Keeps the chosen parts. Each change is a part, and so is each half of the unsynced bytes of a file. */
    static Survival of(Predicate<String> chosen) {
        return new Survival() {
            @Override
            public boolean keeps(String directory, int change, int changes) {
                return chosen.test("change " + change + " of /" + directory);
            }

            @Override
            public int keptBytes(String file, int unsynced) {
                if (chosen.test("all of " + file)) {
                    return unsynced;
                }
                return chosen.test("half of " + file) ? unsynced / 2 : 0;
            }
        };
    }

    /**
     * Lets each directory keep none, all, a prefix or a subset of its changes, and each file none, all or a prefix of its bytes. A
     * choice depends on the seed and the path alone, and so not on how many files RocksDB happens to have.
     */
    static Survival random(long seed) {
        return new Survival() {
            @Override
            public boolean keeps(String directory, int change, int changes) {
                SplittableRandom random = randomFor(directory);
                return switch (random.nextInt(4)) {
                    case 0 -> false;
                    case 1 -> true;
                    case 2 -> change < random.nextInt(changes + 1);
                    default -> randomFor(directory + "/" + change).nextBoolean();
                };
            }

            @Override
            public int keptBytes(String file, int unsynced) {
                SplittableRandom random = randomFor(file);
                return switch (random.nextInt(3)) {
                    case 0 -> 0;
                    case 1 -> unsynced;
                    default -> random.nextInt(unsynced + 1);
                };
            }

            private SplittableRandom randomFor(String path) {
                return new SplittableRandom(31 * seed + path.hashCode());
            }
        };
    }
}
