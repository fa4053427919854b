import { z } from 'zod';

// Imported before any schema is made. Nearly each is used once, so a parser compiled for it would only take memory.
z.config({ jitless: true });
