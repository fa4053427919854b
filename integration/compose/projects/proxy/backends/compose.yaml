services:
  api:
    image: nginx:1.22
    volumes: ['./backend.conf:/etc/nginx/conf.d/default.conf:ro']
    networks:
      back: { aliases: [api.internal] }
    labels:
      sigil/namespace: billing
      sigil/service-account: invoices
      sigil/http-ports: 8080-8087

  files:
    image: nginx:1.22
    volumes: ['./backend.conf:/etc/nginx/conf.d/default.conf:ro']
    networks: [back]

networks:
  back:
