# The test kit. `testkit` is all of it; `testkit_rules` is what a test of pure rules needs.
crema_library(testkit/rules LINKS core SELDOM)
crema_library(testkit LINKS testkit_rules actors app_client http storage cluster_node config PRIVATE_LINKS xxhash::xxhash
              APART local_shards sim/cluster/ sim/sites/)

# The faulty disk is compiled separately, for storage tests. Linked as objects, its file calls override the C library's.
file(GLOB disk_sources CONFIGURE_DEPENDS disk/*.cpp)
add_library(${crema_prefix}faulty_disk OBJECT ${disk_sources})
target_link_libraries(${crema_prefix}faulty_disk PRIVATE crema_flags)
get_target_property(sources ${crema_prefix}testkit SOURCES)
list(REMOVE_ITEM sources ${disk_sources})
set_target_properties(${crema_prefix}testkit PROPERTIES SOURCES "${sources};$<TARGET_OBJECTS:${crema_prefix}faulty_disk>")
