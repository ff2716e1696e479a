// The entry point of the test binaries.
#define BOOST_TEST_MODULE millrace
#include <boost/test/unit_test.hpp>
