// A user's job, which packaging/test-clients compiles against the installed package, and then runs.
import { HeldError, NotPermittedError, Permission, VERSION, type PermissionOptions } from "freno";

const options: PermissionOptions = { longestWait: 600, longestHold: 30, lowPriority: true };
const permission = new Permission("archiver", ["main1", "archive"] as const, options);

const deletedRows: number = await permission.turn(async () => 500);
await permission.wait();
await permission.endTurn();
const seconds: number | null = await permission.retryAfter();
const held: NotPermittedError = new HeldError("archiver must wait");
if (deletedRows !== 500 || seconds !== null || held.name !== "HeldError") {
  throw new Error(`the client ${VERSION} does not return what its types declare`);
}

/** The compiler fails if an expected error does not occur, as it would if the client's types were `any`. */
export async function makeMistakes() {
  // @ts-expect-error: the longest wait is a number of seconds
  new Permission("archiver", "main1", { longestWait: "10m" });
  // @ts-expect-error: the result has the type of the chunk's result
  (await permission.turn(() => 500)) satisfies string;
  // @ts-expect-error: the result can be null
  (await permission.retryAfter()) satisfies number;
}
