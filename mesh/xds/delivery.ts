import type { DeltaRequest } from './delta-stream.ts';

/** Follows one xDS stream, to know which version of its configuration Envoy has accepted. */
export class Delivery {
  /** Envoy's reason for rejecting the last response; empty if it did not. */
  rejection = '';
  #offered: string | undefined;
  #awaitedNonce: string | undefined;
  #hasAnswered = false;

  /** The version that Envoy holds now; undefined while a response is unanswered or was rejected. */
  get accepted(): string | undefined {
    const isSettled = this.#hasAnswered && this.#awaitedNonce === undefined;
    return isSettled && this.rejection === '' ? this.#offered : undefined;
  }

  /** Notes what the stream's resources now stand for. If Envoy lacks any of them, `sent` must follow in the same turn. */
  offer(version: string | undefined): void {
    this.#offered = version;
  }

  sent(nonce: string): void {
    this.#awaitedNonce = nonce;
  }

  /** Returns true if the request answers the last response. An answer to an earlier one says nothing about the present. */
  receive({ response_nonce: nonce, error_detail: error }: DeltaRequest): boolean {
    if (nonce !== this.#awaitedNonce) return false;
    this.#awaitedNonce = undefined;
    this.#hasAnswered = true;
    this.rejection = error ? printableRejection(error.message) || 'no reason given' : '';
    return true;
  }
}

/** Returns the start of a rejection in printable ASCII. A pod's owner can send any text, and it is shown to administrators. */
export function printableRejection(text: string, maxLength = 200): string {
  // A copy, because a slice would retain the whole string.
  return Buffer.from(text.slice(0, maxLength).replaceAll(/[^ -~]/g, ' ')).toString();
}
