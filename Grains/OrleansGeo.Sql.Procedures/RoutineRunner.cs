using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Procedures;

/// <summary>Runs functions, procedures and the code of DO. All its effects pass an <see cref="ICodeHost"/>. See docs/adr/0080.</summary>
internal static class RoutineRunner
{
    private static readonly ConditionalWeakTable<SqlRoutine, Code> s_parsed = [];

    /// <summary>Returns the code of a DO as a function without parameters and result.</summary>
    /// <exception cref="SqlException">The code has a mistake of syntax.</exception>
    public static BoundRoutine Of(DoStatement statement)
    {
        var routine = new SqlRoutine("", 0, new("inline_code_block", IsProcedure: false, [])
        {
            Language = RoutineSyntax.PlPgSql,
            Result = DeclaredTypeParser.Parse(new("void")),
            Body = statement.Code,
            BodyOffset = statement.CodeOffset,
        });
        CodeOf(routine);
        return new(routine, [], SqlType.Void);
    }

    /// <summary>Returns the value of a call, given those of its inputs.</summary>
    /// <exception cref="CodeException">The code has raised an error, or one of its statements has failed.</exception>
    /// <exception cref="SqlException">An expression has failed. The offset means nothing to the caller.</exception>
    public static async ValueTask<SqlValue> CallAsync(BoundRoutine call, SqlValue[] arguments, ICodeHost host)
    {
        var routine = call.Routine.Syntax;
        if (!s_parsed.TryGetValue(call.Routine, out var code))
        {
            code = await ParseAsync(call.Routine, host);
        }

        if (routine.IsStrict && Array.Exists(arguments, static one => one.IsNull))
        {
            return SqlValue.Null;
        }

        using var frame = new Frame(code, host.State);
        for (int i = 0, next = 0; i < routine.Parameters.Length; i++)
        {
            frame.Define(code.Given[i], call.ParameterTypes[i]);
            if (routine.Parameters[i].IsInput)
            {
                frame.Assign(new(code.Given[i]), new(call.ParameterTypes[i], arguments[next++]));
            }
        }

        frame.DefineImplicit(call);
        var sql = new SqlSteps(host, frame);
        using var cursors = sql.Cursors;
        var result = new CallResult(call, code, sql);
        await new Interpreter(host, sql, result).RunAsync(code.Body);
        cursors.CloseAll();
        return result.Finish();
    }

    private static ValueTask<Code> ParseAsync(SqlRoutine routine, ICodeHost host) => host.ParseAsync(() => CodeOf(routine));

    private static Code CodeOf(SqlRoutine routine) => s_parsed.GetValue(routine, static one => CodeParser.Parse(one.Syntax));
}
