// The package is an ES module, which a CommonJS program can load with import() on each supported Node.js.
import type { Permission } from "freno" with { "resolution-mode": "import" };

async function deleteChunk(): Promise<number> {
  const freno = await import("freno");
  const permission: Permission = new freno.Permission("archiver", "main1");
  return permission.turn(() => 500);
}

void deleteChunk();
