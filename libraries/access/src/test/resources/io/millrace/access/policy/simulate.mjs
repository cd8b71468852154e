// Decides cases with @cloud-copilot/iam-simulate, which is installed in the working directory.
// Usage: node simulate.mjs CASES RESULTS; a case is a line of JSON, its result the line of the same number.
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";

const { runSimulation } = createRequire(process.cwd() + "/")("@cloud-copilot/iam-simulate");

const decide = async (line) => {
  const { request, identityPolicies, resourcePolicy } = JSON.parse(line);
  const { overallResult, result, errors } = await runSimulation(
    {
      request,
      identityPolicies: identityPolicies.map((policy, i) => ({ name: `${i}`, policy })),
      resourcePolicy: resourcePolicy ?? undefined,
      serviceControlPolicies: [],
      resourceControlPolicies: [],
    },
    {},
  );
  // A key that it takes for none of the action's would be missing for it alone.
  if (errors || result.ignoredContextKeys?.length) {
    throw new Error(`${JSON.stringify(errors ?? result.ignoredContextKeys)} of ${line}`);
  }
  return overallResult;
};

const [cases, results] = process.argv.slice(2);
const decided = [];
for (const line of readFileSync(cases, "utf8").trimEnd().split("\n")) {
  decided.push(await decide(line));
}
writeFileSync(results, decided.join("\n") + "\n");
