package io.millrace.objectstore;

import io.millrace.testkit.StrictStore;

class StrictAmazonTest extends StrictStoreContractTest {
    StrictAmazonTest() {
        super(StrictStore.Vendor.AMAZON);
    }
}
