import { test } from 'node:test';
import { assertConnectionsSurvive } from './mixed-releases.ts';

test("open connections of sidecars of 0.5 and of today survive the agent's upgrade and rollback, until a policy denies them", () =>
  assertConnectionsSurvive('0.5'));
