#!/usr/bin/env node
import { startOnNewNode } from '../common/process/node-version.ts';

startOnNewNode('sigil', () => import('./program.ts'));
