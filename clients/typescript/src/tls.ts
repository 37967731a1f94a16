import { X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";

/** The contents of PEM files: the cluster's CA, and a client certificate with its key. */
export interface TlsOptions {
  ca?: string | Uint8Array;
  cert?: string | Uint8Array;
  key?: string | Uint8Array;
}

/** Names an option with which no connection could succeed. It never shows a value, which may be a private key. */
export function checkTls({ ca, cert, key }: TlsOptions): void {
  for (const [name, pem] of Object.entries({ ca, cert, key })) {
    if (!pem) continue;
    try {
      createSecureContext({ [name]: pem });
      // Node.js ignores a `ca` without a certificate, such as a path. It also takes an array.
      if (name === "ca") new X509Certificate([pem].flat().map(asText).join("\n"));
    } catch (cause) {
      const kind = name === "key" ? "an unencrypted key" : "a certificate";
      throw new TypeError(`tls.${name} must be the contents of a PEM file with ${kind}`, { cause });
    }
  }
  try {
    if (cert && key) createSecureContext({ cert, key } as object);
  } catch (cause) {
    throw new TypeError("tls.key must belong to tls.cert", { cause });
  }
}

const asText = (pem: string | Uint8Array) => (typeof pem === "string" ? pem : new TextDecoder().decode(pem));

export const isCertificateError = (error?: { code?: string }) => /CERT|UNABLE_TO_VERIFY/.test(error?.code ?? "");
