# Each module is a library of its own, so that a program links only those that it names.

# crema_module(name …): takes the arguments of crema_library.
function(crema_module name)
  crema_library(modules/${name} ${ARGN})
  crema_public(module_${name} modules_${name})
  set_property(GLOBAL APPEND PROPERTY crema_modules ${name})
endfunction()

# On Debian 12, tools/install-deps.sh puts only its headers beside the library.
crema_import(phonenumber::phonenumber "phonenumber;libphonenumber.so.8" phonenumbers/phonenumberutil.h)
crema_import(protobuf::protobuf protobuf google/protobuf/message_lite.h)
crema_import(libpq::libpq pq postgresql/libpq-fe.h)

crema_module(devices LINKS core PRIVATE_LINKS config http)
crema_module(guests LINKS http PRIVATE_LINKS config)
crema_module(kafka LINKS http PRIVATE_LINKS config ${kafka_library} HOT record_batch.cpp)
crema_module(kakaotalk LINKS core SELDOM)
crema_module(notifications LINKS app_outbound PRIVATE_LINKS config OpenSSL::Crypto)
crema_module(otlp LINKS app_outbound PRIVATE_LINKS config core_base_process)
crema_library(modules/payments/testing/providers LINKS core SELDOM)
crema_library(modules/payments/testing LINKS modules_payments modules_payments_testing_providers testkit_rules SELDOM)
crema_module(payments LINKS core)
crema_module(phone_numbers LINKS core phonenumber::phonenumber PRIVATE_LINKS config protobuf::protobuf)
crema_module(postgresql LINKS core PRIVATE_LINKS config libpq::libpq)
