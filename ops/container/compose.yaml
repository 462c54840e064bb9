# The witness, for docker compose or a NAS's container manager. See docs/witness.md.
#   ACTORHA_TOKEN=TOKEN docker compose up -d
services:
  witness:
    image: localhost/actorha-witness:0.9.0
    container_name: actorha-witness
    restart: always
    network_mode: host
    cap_drop: [ALL]
    environment:
      # Only the first start uses it.
      ACTORHA_TOKEN: ${ACTORHA_TOKEN:-}
    volumes:
      - actorha-witness:/data

volumes:
  actorha-witness:
    name: actorha-witness
