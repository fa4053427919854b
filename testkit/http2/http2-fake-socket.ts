import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';

/** An in-memory socket. It records writes, and `receive` delivers incoming bytes. */
export class FakeSocket extends EventEmitter {
  readonly written: Buffer[] = [];
  destroyed = false;
  writableLength = 0;
  writableNeedDrain = false;
  writableEnded = false;
  #paused = false;

  /** Casts this fake to the type that the server expects. */
  asSocket(): Socket {
    return this as unknown as Socket;
  }

  receive(bytes: Buffer): void {
    if (!this.destroyed) this.emit('data', bytes);
  }

  write(bytes: Buffer): boolean {
    // Copy, because the caller may reuse its buffer.
    this.written.push(Buffer.from(bytes));
    return true;
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
  }

  isPaused(): boolean {
    return this.#paused;
  }

  end(): void {
    this.writableEnded = true;
  }

  destroySoon(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.emit('close');
  }
}

/** A TLS socket whose writes stay pending until the test calls `take`. */
export class FakeTlsSocket extends FakeSocket {
  readonly encrypted = true;
  #waiting: (() => void)[] = [];

  override write(bytes: Buffer, taken?: () => void): boolean {
    this.writableLength += bytes.length;
    this.#waiting.push(() => {
      this.writableLength -= bytes.length;
      taken?.();
    });
    return super.write(bytes);
  }

  /** Completes the oldest pending write. Returns false if there is none. */
  take(): boolean {
    const [oldest] = this.#waiting.splice(0, 1);
    oldest?.();
    return oldest !== undefined;
  }
}
