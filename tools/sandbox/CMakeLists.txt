# The providers are compiled here again, so the sandbox does not wait for the test kit, and the kit stays one unit.
file(GLOB sources CONFIGURE_DEPENDS *.cpp ${PROJECT_SOURCE_DIR}/app/testkit/providers/*.cpp)
add_executable(crema-sandbox ${sources})
crema_compile_together(crema-sandbox 0 common_headers)
target_link_libraries(crema-sandbox PRIVATE crema_flags core app_outbound Boost::headers CLI11::headers)
set_target_properties(crema-sandbox PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page.html)
file(READ page.html page)
file(CONFIGURE OUTPUT page.inc CONTENT "R\"page(@page@)page\"\n" @ONLY)
target_include_directories(crema-sandbox PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
