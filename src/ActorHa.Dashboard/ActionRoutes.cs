using System.Globalization;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using static ActorHa.Dashboard.Responses;

namespace ActorHa.Dashboard;

/// <summary>A button leads to a page that says what will happen. Its form gives the command, and leads to the progress.</summary>
internal sealed class ActionRoutes(DashboardContent content)
{
    /// <summary>Answers an operator.</summary>
    public async Task AnswerAsync(HttpContext context, DashboardUser user)
    {
        var (request, antiforgery) = (context.Request, context.RequestServices.GetRequiredService<IAntiforgery>());
        var (action, name) = (DashboardAction.Of(request.Query), $"{user.Name} (dashboard)");
        if (!await antiforgery.IsRequestValidAsync(context)) await SendAsync(context, 400, "This form is not valid. Open it again.");
        else if (request.Method == "POST") await ActAsync(context, action, name);
        else if (long.TryParse(request.Query["entry"], CultureInfo.InvariantCulture, out var entry))
            await SendAsync(context, Html, content.ProgressAsync(action, entry));
        else await ShowAsync(context, 200, action, await content.PreviewAsync(action, name), antiforgery.GetAndStoreTokens(context));
    }

    private async Task ActAsync(HttpContext context, DashboardAction action, string user)
    {
        var before = (await content.PictureAsync().WaitAsync(ContentTimeout)).Status.Index;
        try
        {
            var result = await content.ActAsync(action, user);
            if (result.Accepted) context.Response.Redirect($"/act?{action.Query}&entry={result.Index ?? before}");
            else await ShowAsync(context, 409, action, result, null);
        }
        catch (TimeoutException e)
        {
            await SendAsync(context, 504, $"The command may still be carried out ({e.Message}). See the history before you repeat it.");
        }
    }

    private async Task ShowAsync(
        HttpContext context, int status, DashboardAction action, CommandResult result, AntiforgeryTokenSet? form) =>
        await SendAsync(context, status, Html, await content.ActionAsync(action, result, form?.RequestToken));
}
