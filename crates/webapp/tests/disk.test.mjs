// The file system against a model, on simulated storage that fails.
import assert from "node:assert/strict";
import { test } from "node:test";
import { BLOCK, diskFull } from "../static/blocks.js";
import { Disk } from "../static/disk.js";

const CRASH = new Error("crash");
const SECTOR = 4096;
const generator = (seed) => (below) => Math.floor(((seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32) * below);

class Storage {
  size = 0;
  written = 0;
  // The number of writes before one is torn.
  fuse = Infinity;
  // The content of each changed sector at the last flush.
  durable = new Map();

  constructor(quota) {
    this.bytes = Buffer.alloc(quota);
  }
  getSize() {
    return this.size;
  }
  flush() {
    this.durable.clear();
  }
  read(buffer, { at }) {
    return this.bytes.copy(buffer, 0, at, Math.max(at, this.size));
  }

  truncate(size) {
    if (size > this.bytes.length) throw diskFull();
    this.bytes.fill(0, size, Math.max(size, this.size));
    this.size = size;
  }

  write(bytes, { at }) {
    assert.ok(at + bytes.length <= this.size);
    for (let start = at - (at % SECTOR); start < at + bytes.length; start += SECTOR)
      if (!this.durable.has(start)) this.durable.set(start, Buffer.from(this.bytes.subarray(start, start + SECTOR)));
    if (this.fuse-- <= 0) {
      if (this.fuse === -1) this.bytes.set(bytes.subarray(0, bytes.length >> 1), at);
      throw CRASH;
    }
    this.bytes.set(bytes, at);
    this.written += bytes.length;
    return bytes.length;
  }

  losePower(random) {
    for (const [start, old] of this.durable) if (random(2)) this.bytes.set(old, start);
  }
}

function content(disk, name) {
  const file = disk.root.entries.get(name);
  const bytes = Buffer.alloc(file?.size ?? 0);
  if (file) disk.read(file, bytes, 0);
  return bytes;
}

// Replaces a file as `platform::fs::save` does.
function save(disk, name, bytes) {
  disk.link([disk.root, "new"]);
  const file = disk.create(disk.root, "new", false);
  disk.write(file, bytes, 0);
  disk.blocks.flush();
  disk.link([disk.root, name, file], [disk.root, "new"]);
  disk.blocks.flush();
}

test("writes, holes and truncations read back, also after reopening", () => {
  const random = generator(1);
  const storage = new Storage(4 << 20);
  let disk = new Disk(storage);
  const model = {};
  for (let step = 0; step < 20_000; step++) {
    const name = ["a", "ü", "constructor "][random(3)];
    const file = disk.root.entries.get(name) ?? disk.create(disk.root, name, false);
    const offset = random(2) ? random(4) * BLOCK : random(4 * BLOCK);
    const bytes = Buffer.alloc(random(2) && random(3 * BLOCK), `${step}.`);
    if (bytes.length) disk.write(file, bytes, offset);
    else disk.resize(file, offset);
    const before = model[name] ?? Buffer.alloc(0);
    model[name] = Buffer.concat([before], bytes.length ? Math.max(before.length, offset + bytes.length) : offset);
    model[name].set(bytes, offset);
    if (!random(500)) disk = new Disk(storage);
    assert.ok(content(disk, name).equals(model[name]), `step ${step}`);
  }
});

for (const failure of ["a kill", "a power failure"])
  test(`after ${failure} in any write, a saved file is whole`, () => {
    const random = generator(2);
    const storage = new Storage(4 << 20);
    // Long names fill the journal, so that many crashes hit its compaction.
    const model = new Map(["a", "b", "c"].map((letter) => [letter.repeat(20_000), Buffer.alloc(0)]));
    let disk = new Disk(storage);
    for (let round = 0; round < 3000; round++) {
      let name, bytes;
      storage.fuse = random(40);
      assert.throws(() => {
        for (;;) {
          name = [...model.keys()][random(3)];
          bytes = Buffer.alloc(random(3 * BLOCK), `${random(1e9)}.`);
          save(disk, name, bytes);
          model.set(name, bytes);
        }
      }, CRASH);
      if (failure !== "a kill") storage.losePower(random);
      disk = new Disk(storage);
      if (content(disk, name).equals(bytes)) model.set(name, bytes);
      for (const [one, expected] of model) assert.ok(content(disk, one).equals(expected), `round ${round}`);
    }
  });

test("deleted bytes are overwritten, also after a crash", () => {
  const storage = new Storage(4 << 20);
  let disk = new Disk(storage);
  for (const name of ["removed", "shortened", "crashed", "last"]) save(disk, name, Buffer.alloc(20_000, `secret ${name}`));
  disk.link([disk.root, "removed"]);
  disk.resize(disk.root.entries.get("shortened"), 3);
  disk.blocks.flush();
  disk.link([disk.root, "crashed"]);
  assert.deepEqual(
    ["removed", "shortened", "crashed"].map((name) => storage.bytes.includes(`secret ${name}`)),
    [false, false, true],
  );
  disk = new Disk(storage);
  while (disk.blocks.scrub());
  assert.ok(!storage.bytes.includes("secret crashed"));
});

test("a full disk keeps its files, and can be emptied", () => {
  const storage = new Storage(2 << 20);
  const disk = new Disk(storage);
  assert.throws(
    () => {
      for (let number = 0; ; number++) save(disk, `${number}`, Buffer.from("kept"));
    },
    { name: "QuotaExceededError" },
  );
  for (let step = 0; step < 20_000; step++) disk.link([disk.root, "0"]);
  save(disk, "later", Buffer.from("fits"));
  assert.deepEqual(
    ["1", "later"].map((name) => `${content(new Disk(storage), name)}`),
    ["kept", "fits"],
  );
});

test("damaged storage is not mistaken for empty", () => {
  const storage = new Storage(2 << 20);
  save(new Disk(storage), "key", Buffer.from("kept"));
  storage.bytes[20] ^= 1;
  assert.equal(`${content(new Disk(storage), "key")}`, "kept");
  storage.bytes[BLOCK + 20] ^= 1;
  assert.throws(() => new Disk(storage), /damaged/);
  assert.ok(storage.bytes.includes("kept"));
});

test("ten times the files cost about ten times the writes", () => {
  const [few, many] = [3000, 30_000].map((count) => {
    const storage = new Storage(600 << 20);
    const disk = new Disk(storage);
    for (let number = 0; number < count; number++) save(disk, `${number}`, Buffer.from("x"));
    assert.equal(new Disk(storage).root.entries.size, count);
    return storage.written;
  });
  assert.ok(many < 15 * few, `${few} and ${many} bytes`);
});
