// Compares freno.d.mts with the types that TypeScript infers from a copy of the installed freno.mjs.
import * as declared from "freno";
import * as implemented from "./implementation.mjs";

implemented satisfies typeof declared;
declared satisfies Record<keyof typeof implemented, unknown>;
declared.Permission.prototype satisfies Record<keyof implemented.Permission, unknown>;
