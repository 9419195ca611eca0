namespace OrleansGeo.TestRunner;

internal enum ExitCode
{
    Passed = 0,
    Failed = 1,
    Usage = 2,
    Interrupted = 130,
}
