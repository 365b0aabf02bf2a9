import http from "node:http";
import net from "node:net";
import { NotPermittedError, Permission } from "./freno.mjs";

// The mock plays each server.
http.Agent.prototype.createConnection = () => net.connect(Number(process.env.MOCK), "127.0.0.1");

try {
  await new Permission(process.env.APP, process.env.STORE).wait();
} catch (error) {
  if (!(error instanceof NotPermittedError || error instanceof TypeError)) throw error;
  console.error(error.message);
  process.exit(1);
}
process.exit(0);
