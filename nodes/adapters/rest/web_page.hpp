// The checks for a logon page, with the rest of HTTP's verdicts.
#pragma once

#include "nodes/adapters/exchange/web_page.hpp"
#include "nodes/adapters/rest/rest_message.hpp"
