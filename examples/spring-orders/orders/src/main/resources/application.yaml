inventory:
  url: ${AETHER_INTERNAL_URL}/inventory
spring:
  # Only the migration task enables Flyway.
  flyway.enabled: false
management:
  endpoints.web.exposure.include: health, prometheus
