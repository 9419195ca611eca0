namespace OrleansGeo.Expressions;

/// <summary>The named time zones of the host.</summary>
internal interface ITimeZones
{
    /// <summary>True if the host has no tz database.</summary>
    bool IsEmpty { get; }

    /// <summary>Returns the zone that has a name in any letter case, or null.</summary>
    /// <exception cref="SqlException">The host has no tz database.</exception>
    ZoneRules? Find(string name);
}

/// <summary>The parts of a session that few statements need. They are made only when a function asks for them.</summary>
internal interface ISessionFacts
{
    ISystemCatalog Catalog { get; }

    /// <summary>The present time, in microseconds since 1970; null without a clock.</summary>
    long? ClockUnixMicroseconds => null;

    /// <summary>The number of triggers within which the statement runs.</summary>
    int TriggerDepth => 0;

    /// <summary>Returns the value of a setting for current_setting, or null if there is no such setting.</summary>
    string? SettingOf(string name);
}

/// <summary>All that an expression can read besides its row. It belongs to one execution of one statement.</summary>
internal sealed class EvaluationContext
{
    /// <summary>The user of requests, which name none.</summary>
    public const string DefaultUser = "geo";

    private const int CheckedBytesShift = 16;

    private long _workLeftBytes = long.MaxValue;

    public IReadOnlyList<SqlValue> Parameters { get; set; } = [];

    /// <summary>The indexes of the parameters that the caller has sent as arrays, ascending.</summary>
    public ImmutableArray<int> ArrayParameters { get; init; } = [];

    /// <summary>Null unless the statement is a COPY FROM.</summary>
    public CopyInput? CopyInput { get; set; }

    /// <summary>The result of now(), in microseconds since 1970.</summary>
    public long NowUnixMicroseconds
    {
        get
        {
            HasReadTime = true;
            return field;
        }
        init;
    }

    /// <summary>The beginning of a statement whose transaction may have begun earlier; otherwise null.</summary>
    public long? StatementUnixMicroseconds { get; init; }

    /// <summary>After binding, this tells whether a literal such as 'today' has tied the plan to its time.</summary>
    public bool HasReadTime { get; private set; }

    /// <summary>If it is set, binding reads no value of a parameter.</summary>
    public ParameterCasts? ParameterCasts { get; init; }

    /// <summary>If it is set, binding only serves to find the types of the parameters. It needs <see cref="ParameterCasts"/>.</summary>
    public ParameterDeduction? Deduction { get; init; }

    /// <summary>If it is set, binding tells it the types of the strings in its text.</summary>
    public LiteralTypes? Literals { get; set; }

    /// <summary>True while a query is bound only for its types. A literal of regclass then needs no catalog, and reads as zero.</summary>
    public bool NeedsOnlyTypes { get; set; }

    /// <summary>True in a database with LC_CTYPE "C". An expression that is bound without its catalog would ignore that.</summary>
    public bool RefusesDefaultCase { get; set; }

    /// <summary>The type that all uses of a parameter without a declared type have. If it is missing, each use gets its own.</summary>
    public IReadOnlyList<SqlType?> DeducedTypes { get; init; } = [];

    public Prng Random { get => field ??= new(0); init; }

    /// <summary>Makes UUIDs unpredictable, and gives them more random bits than the seed of <see cref="Random"/> has.</summary>
    public ImmutableArray<byte> UuidSecret { get; init; } = [];

    /// <summary>Null without a transaction.</summary>
    public IOwnRowVersion? OwnRowVersion { get; set; }

    public TimeSettings Times { get; set; } = TimeSettings.Default;

    /// <summary>The named zones of <see cref="Times"/>.</summary>
    public ITimeZones? TimeZones { get => Times.Zones; init => Times = Times with { Zones = value }; }

    public string GatewayRegion { get; init; } = "";

    /// <summary>The result of current_database().</summary>
    public string Database { get; init; } = "";

    /// <summary>The result of current_user, and the owner of all objects in the system tables.</summary>
    public string User { get; init; } = DefaultUser;

    /// <summary>Null where no statement runs, as in a check or at a replica.</summary>
    public ISessionFacts? Session { get; init; }

    /// <summary>True while the action of a foreign key writes. PostgreSQL counts that as a trigger.</summary>
    public bool IsInAction { get; set; }

    /// <summary>The result of pg_trigger_depth().</summary>
    public int TriggerDepth => (Session?.TriggerDepth ?? 0) + (IsInAction ? 1 : 0);

    public ISystemCatalog? Catalog => Session?.Catalog;

    /// <summary>Tells if a schema, or with null the search path, has a user's routine. Only a change of the schema sets it.</summary>
    public Func<string?, string, bool>? HasRoutine { get; set; }

    /// <summary>The limit of <see cref="WorkBytes"/> for one evaluation.</summary>
    public long EvaluationBytesMax { get; init; } = ValueLimits.StepsMax;

    /// <summary>
    /// Grows by about the bytes that functions read and produce. One row can cost as much as a million others, so the executor should
    /// also yield by this number.
    /// </summary>
    public long WorkBytes { get; set; }

    /// <summary>The part of <see cref="WorkBytes"/> that has compiled patterns, which later rows can use.</summary>
    public long SetupBytes { get; set; }

    /// <summary>Adds to <see cref="WorkBytes"/>, and fails with 54000 if one evaluation needs more than its limit.</summary>
    public void Spend(long bytes)
    {
        // Most calls are for one small value of a row, and must stay cheap.
        var passed = ((WorkBytes + bytes) >> CheckedBytesShift) - (WorkBytes >> CheckedBytesShift);
        if (passed > 0)
        {
            Interrupts.Check((passed << CheckedBytesShift) / Interrupts.BytesPerStep);
        }

        WorkBytes += bytes;
        if ((_workLeftBytes -= bytes) < 0)
        {
            _workLeftBytes = long.MaxValue;
            throw new SqlException(SqlStates.LimitExceeded, "an expression needs too much work for one row; use smaller values");
        }
    }

    /// <summary>Evaluates with a limit of work, because an evaluation cannot yield.</summary>
    public SqlValue EvaluateBounded(Evaluator evaluator, SqlValue[] row)
    {
        _workLeftBytes = EvaluationBytesMax;
        var value = evaluator(row, this);
        _workLeftBytes = long.MaxValue;
        return value;
    }

    /// <summary>Reads a text as a value of a type, with the same limit.</summary>
    public SqlValue ParseBounded(SqlType type, string text)
    {
        _workLeftBytes = EvaluationBytesMax;
        var value = type.Parse(text, this);
        _workLeftBytes = long.MaxValue;
        return value;
    }
}
