# The test kit. `app_testkit` is all of it; `app_testkit_rules` is what a test of pure rules needs.
crema_library(app/testkit/rules LINKS core)
crema_library(app/testkit LINKS app_testkit_rules actors app_client http storage cluster_member config modules_payments PRIVATE_LINKS xxhash::xxhash)

# The faulty disk is compiled separately, for storage tests. Linked as objects, its file calls override the C library's.
file(GLOB disk_sources CONFIGURE_DEPENDS disk/*.cpp)
add_library(${crema_prefix}faulty_disk OBJECT ${disk_sources})
target_link_libraries(${crema_prefix}faulty_disk PRIVATE crema_flags)
get_target_property(sources ${crema_prefix}app_testkit SOURCES)
list(REMOVE_ITEM sources ${disk_sources})
set_target_properties(${crema_prefix}app_testkit PROPERTIES SOURCES "${sources};$<TARGET_OBJECTS:${crema_prefix}faulty_disk>")
