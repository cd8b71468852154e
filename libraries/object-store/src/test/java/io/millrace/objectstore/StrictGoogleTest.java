package io.millrace.objectstore;

import io.millrace.testkit.StrictStore;

class StrictGoogleTest extends StrictStoreContractTest {
    StrictGoogleTest() {
        super(StrictStore.Vendor.GOOGLE);
    }
}
