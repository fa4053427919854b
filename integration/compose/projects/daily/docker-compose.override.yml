services:
  db:
    volumes: ['./data:/data']
