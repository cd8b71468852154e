package io.millrace.common.env;

/** A source of random numbers. The implementation in the real environment is thread-safe. */
public interface RandomSource {

    /** {@return a uniformly distributed random {@code long}} */
    long nextLong();

    /**
     * Returns a uniformly distributed random {@code int}.
     *
     * @param bound the exclusive upper bound
     * @return a value in the range [0, bound)
     */
    int nextInt(int bound);

    /** {@return a uniformly distributed random value in the range [0, 1)} */
    double nextDouble();

    /**
     * Fills an array with random bytes. In the real environment, the bytes are suitable for secrets.
     *
     * @param bytes the array to fill
     */
    void nextBytes(byte[] bytes);
}
