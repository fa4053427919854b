import htm from 'htm';
import { h, type VNode } from 'preact';

/** Makes elements of a template. What is put into it becomes text or an attribute, never markup. */
export const html = (htm as unknown as typeof htm.default).bind(h) as (
  parts: TemplateStringsArray,
  ...values: unknown[]
) => VNode;
