using System.Text;

namespace OrleansGeo.Sql.Procedures;

/// <summary>Executes RAISE and ASSERT.</summary>
internal static class Raising
{
    private const string Message = "message";
    private const string State = "errcode";

    public static async ValueTask RaiseAsync(Step.Raise raise, SqlSteps sql, CodeState state)
    {
        var options = await OptionsOfAsync(raise, sql);
        var condition = options.GetValueOrDefault(State, raise.Level == "exception" ? SqlStates.RaiseException : "00000");
        var message = options.GetValueOrDefault(Message, condition);
        var sqlState = ConditionNames.IsState(condition) ? condition : ConditionNames.StatesOf(condition).First();
        if (raise.Level == "exception")
        {
            throw new CodeException(sqlState == "00000" ? SqlStates.RaiseException : sqlState, message)
            {
                Fields = options.RemoveRange([State, Message]),
            };
        }

        if (raise.Level is not ("debug" or "log"))
        {
            state.Notify(message, isWarning: raise.Level == "warning");
        }
    }

    public static async ValueTask AssertAsync(Step.Assert assert, SqlSteps sql)
    {
        if (!await sql.HoldsAsync(assert.Condition))
        {
            string? message = null;
            if (assert.Message is not null)
            {
                message = await sql.FormatAsync(assert.Message);
            }

            throw new CodeException(SqlStates.AssertFailure, message ?? "assertion failed");
        }
    }

    private static async ValueTask<ImmutableSortedDictionary<string, string>> OptionsOfAsync(Step.Raise raise, SqlSteps sql)
    {
        var options = ImmutableSortedDictionary<string, string>.Empty;
        options = raise.Condition is { } condition ? options.Add(State, condition) : options;
        if (!raise.Format.IsEmpty)
        {
            options = options.Add(Message, await FormatAsync(raise, sql));
        }

        foreach (var (name, value) in raise.Options)
        {
            var text = await sql.FormatAsync(value) ?? throw new SqlException(SqlStates.NullNotAllowed, $"the {name} of RAISE is null");
            if (options.ContainsKey(name))
            {
                throw new SqlException(SqlStates.SyntaxError, $"RAISE has its {name} twice");
            }

            options = options.Add(name, text);
        }

        return options;
    }

    private static async ValueTask<string> FormatAsync(Step.Raise raise, SqlSteps sql)
    {
        var text = new StringBuilder(raise.Format[0]);
        foreach (var (i, value) in raise.Values.Index())
        {
            text.AppendBounded(await sql.FormatAsync(value) ?? "<NULL>");
            text.Append(raise.Format[i + 1]);
        }

        return text.ToString();
    }
}
