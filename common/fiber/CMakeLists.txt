ringhold_library(rh_fiber
  SOURCES fiber.cpp
  LINKS rh_base ringhold_context)
