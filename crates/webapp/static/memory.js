// Access to a WebAssembly module's memory, whose buffer is replaced when it grows. Pointers arrive as signed numbers.

export const encoder = new TextEncoder();
export const decoder = new TextDecoder();

export class Memory {
  /** Replaced by the module's own. */
  linear = new WebAssembly.Memory({ initial: 0 });

  /** @param {number} pointer @param {number} length */
  bytes(pointer, length) {
    return new Uint8Array(this.linear.buffer, pointer >>> 0, length);
  }

  /** @param {number} pointer */
  view(pointer) {
    return new DataView(this.linear.buffer, pointer >>> 0);
  }

  /** @param {number} pointer @param {number} value */
  set32(pointer, value) {
    this.view(pointer).setUint32(0, value, true);
  }

  /** @param {number} pointer @param {number | bigint} value */
  set64(pointer, value) {
    this.view(pointer).setBigUint64(0, BigInt(value), true);
  }

  /** The non-empty buffers of an array of `iovec`. @param {number} pointer @param {number} count */
  *buffers(pointer, count) {
    const view = this.view(pointer);
    for (let at = 0; at < 8 * count; at += 8) {
      const length = view.getUint32(at + 4, true);
      if (length) yield this.bytes(view.getUint32(at, true), length);
    }
  }
}
