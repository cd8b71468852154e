package io.millrace.objectstore;

import io.millrace.testkit.StrictStore;

class StrictAzureTest extends StrictStoreContractTest {
    StrictAzureTest() {
        super(StrictStore.Vendor.AZURE);
    }
}
