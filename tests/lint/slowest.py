"""Lists the ten slowest tests in CTest's JUnit reports: slowest.py FILE..."""

import sys
import xml.etree.ElementTree as xml


def main():
    cases = [case for file in sys.argv[1:] for case in xml.parse(file).iter("testcase")]
    print("The slowest tests, while they shared the machine:")
    for seconds, name in sorted(((float(case.get("time")), case.get("name")) for case in cases), reverse=True)[:10]:
        print(f"{seconds:6.0f} s  {name}")


if __name__ == "__main__":
    main()
