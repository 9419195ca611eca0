namespace OrleansGeo.Benchmarks.Application;

/// <summary>Counts the effects of the latest calls, such as ticks and deliveries, for each number.</summary>
internal sealed class Arrivals
{
    private readonly Lock _lock = new();
    private int _first;
    private bool[] _hasArrived = [];
    private CallOutcome _outcome = new(0, 0, default, 0, null);

    public CallOutcome Outcome => Volatile.Read(ref _outcome);

    /// <summary>Forgets earlier calls. Their numbers are ignored from now on.</summary>
    public void Expect(Calls calls)
    {
        lock (_lock)
        {
            (_first, _hasArrived, _outcome) = (calls.First, new bool[calls.Count], new(0, 0, default, 0, null));
        }
    }

    public void Add(int number)
    {
        lock (_lock)
        {
            var index = number - _first;
            if (index >= 0 && index < _hasArrived.Length)
            {
                _outcome = _hasArrived[index] ? _outcome with { Repeated = _outcome.Repeated + 1 }
                    : _outcome with { Arrived = _outcome.Arrived + 1, LastAt = DateTimeOffset.UtcNow };
                _hasArrived[index] = true;
            }
        }
    }

    public void AddFailure(Exception failure)
    {
        lock (_lock)
        {
            var first = _outcome.FirstFailure ?? $"{failure.GetType().Name}: {failure.Message}";
            _outcome = _outcome with { Failed = _outcome.Failed + 1, FirstFailure = first };
        }
    }
}
